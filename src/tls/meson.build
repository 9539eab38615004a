# tls: everything that needs OpenSSL, which is loaded when it is first needed: only its headers are used here.
dep_openssl_headers = dependency('openssl', version: '>=3.0').partial_dependency(compile_args: true)
tls_lib = static_library('rw_tls',
  'openssl.c', 'jks.c', 'store.c', 'name.c', 'identity.c', 'context.c', 'trial.c', 'sock.c', 'stream.c', 'web.c', 'jwks.c', 'token.c', 'oidc.c', 'authority.c', 'seal.c',
  include_directories: inc, dependencies: [base, sasl, dep_openssl_headers, dep_threads], pic: true)
tls = declare_dependency(link_with: tls_lib, include_directories: inc, dependencies: [base, sasl, dep_threads])
