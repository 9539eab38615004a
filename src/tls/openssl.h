/* The functions of OpenSSL that we call, as rw_ossl.NAME(...). For this folder only. */
#pragma once

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include "tls/tls.h"

/* clang-format off */
#define RW_OPENSSL_FUNCTIONS(F)                                                                    \
    F(a2i_IPADDRESS) F(ASN1_OCTET_STRING_free) F(ASN1_STRING_to_UTF8) F(ASN1_TIME_diff)            \
    F(ASN1_TIME_free) F(ASN1_TIME_set) F(BIO_ctrl) F(BIO_ctrl_pending) F(BIO_free) F(BIO_new)      \
    F(BIO_new_mem_buf) F(BIO_number_read) F(BIO_read) F(BIO_s_mem) F(BIO_write) F(BN_bin2bn)       \
    F(BN_free) F(BN_new) F(BN_rand) F(BN_to_ASN1_INTEGER) F(CRYPTO_free) F(d2i_AutoPrivateKey)     \
    F(d2i_PKCS12) F(d2i_X509) F(d2i_X509_SIG) F(ECDSA_SIG_free) F(ECDSA_SIG_new)                   \
    F(ECDSA_SIG_set0) F(ERR_clear_error) F(ERR_peek_error) F(ERR_reason_error_string)              \
    F(EVP_DigestVerify) F(EVP_DigestVerifyInit_ex) F(EVP_MD_CTX_free) F(EVP_MD_CTX_new)            \
    F(EVP_PKCS82PKEY) F(EVP_PKEY_CTX_free) F(EVP_PKEY_CTX_new_from_name)                           \
    F(EVP_PKEY_CTX_set_rsa_padding) F(EVP_PKEY_free) F(EVP_PKEY_fromdata)                          \
    F(EVP_PKEY_fromdata_init) F(EVP_PKEY_new_raw_public_key) F(EVP_PKEY_Q_keygen) F(EVP_sha256)    \
    F(GENERAL_NAME_cmp) F(GENERAL_NAMES_free) F(i2d_ASN1_PRINTABLE) F(i2d_ECDSA_SIG)               \
    F(OBJ_obj2nid) F(OBJ_obj2txt) F(OPENSSL_cipher_name) F(OPENSSL_init_ssl) F(OPENSSL_sk_free)    \
    F(OPENSSL_sk_num) F(OPENSSL_sk_shift) F(OPENSSL_sk_value) F(OSSL_PARAM_BLD_free)               \
    F(OSSL_PARAM_BLD_new) F(OSSL_PARAM_BLD_push_BN) F(OSSL_PARAM_BLD_push_octet_string)            \
    F(OSSL_PARAM_BLD_push_utf8_string) F(OSSL_PARAM_BLD_to_param) F(OSSL_PARAM_free)               \
    F(OSSL_PROVIDER_try_load) F(OSSL_PROVIDER_unload) F(PEM_read_bio_PrivateKey)                   \
    F(PEM_write_bio_PrivateKey) F(PEM_write_bio_X509) F(PKCS12_free) F(PKCS12_mac_present)         \
    F(PKCS12_SAFEBAG_free) F(PKCS12_SAFEBAG_get0_p8inf) F(PKCS12_SAFEBAG_get0_pkcs8)               \
    F(PKCS12_SAFEBAG_get1_cert) F(PKCS12_SAFEBAG_get_nid) F(PKCS12_unpack_authsafes)               \
    F(PKCS12_unpack_p7data) F(PKCS12_unpack_p7encdata) F(PKCS12_verify_mac) F(PKCS7_free)          \
    F(PKCS8_decrypt) F(PKCS8_PRIV_KEY_INFO_free) F(SSL_ctrl) F(SSL_CTX_add_client_CA)              \
    F(SSL_CTX_ctrl) F(SSL_CTX_free) F(SSL_CTX_get0_certificate) F(SSL_CTX_get_cert_store)          \
    F(SSL_CTX_new) F(SSL_CTX_set_alpn_select_cb) F(SSL_CTX_set_cipher_list)                        \
    F(SSL_CTX_set_ciphersuites) F(SSL_CTX_set_default_verify_paths) F(SSL_CTX_set_num_tickets)     \
    F(SSL_CTX_set_options) F(SSL_CTX_set_verify) F(SSL_CTX_use_certificate)                        \
    F(SSL_CTX_use_PrivateKey) F(SSL_do_handshake) F(SSL_free) F(SSL_get0_peer_certificate)         \
    F(SSL_get_error) F(SSL_get_rbio) F(SSL_get_servername) F(SSL_get_shutdown)                     \
    F(SSL_get_verify_result) F(SSL_get_wbio)                                                       \
    F(SSL_has_pending) F(SSL_is_server) F(SSL_new) F(SSL_read_ex) F(SSL_select_next_proto)         \
    F(SSL_set1_host) F(SSL_set_accept_state) F(SSL_set_bio) F(SSL_set_connect_state)               \
    F(SSL_set_default_read_buffer_len) F(SSL_set_fd) F(SSL_set_quiet_shutdown)                     \
    F(SSL_set_read_ahead) F(SSL_shutdown) F(SSL_write_ex) F(TLS_method) F(X509_add_ext)            \
    F(X509_check_issued) F(X509_check_private_key) F(X509_EXTENSION_free) F(X509_free)             \
    F(X509_get0_notAfter) F(X509_get_ext_d2i) F(X509_get_serialNumber) F(X509_get_subject_name)    \
    F(X509_getm_notAfter) F(X509_getm_notBefore) F(X509_NAME_add_entry_by_txt)                     \
    F(X509_NAME_entry_count) F(X509_NAME_ENTRY_get_data) F(X509_NAME_ENTRY_get_object)             \
    F(X509_NAME_ENTRY_set) F(X509_NAME_get_entry) F(X509_new) F(X509_set_issuer_name)              \
    F(X509_set_pubkey) F(X509_set_version) F(X509_SIG_free) F(X509_sign) F(X509_STORE_add_cert)    \
    F(X509_STORE_set_flags) F(X509_subject_name_cmp) F(X509_time_adj_ex)                           \
    F(X509_verify_cert_error_string) F(X509V3_EXT_conf_nid) F(X509V3_set_ctx)                      \
    F(BIO_new_bio_pair) F(EVP_PKEY_up_ref) F(PKCS12_SAFEBAG_get0_attrs)                            \
    F(X509_ATTRIBUTE_get0_object) F(X509_check_purpose) F(X509_get0_notBefore)                     \
    F(X509_get0_pubkey) F(X509_get_signature_info) F(X509_up_ref) F(X509_verify)                   \
    F(SSL_get_ex_data) F(SSL_set_alpn_protos) F(SSL_set_ex_data) F(SSL_set_purpose)                \
    F(SSL_set_verify) F(SSL_CTX_get_security_level) F(X509_get_extension_flags)                    \
    F(EVP_aes_256_gcm) F(EVP_CIPHER_CTX_ctrl) F(EVP_CIPHER_CTX_free) F(EVP_CIPHER_CTX_new)         \
    F(EVP_CipherFinal_ex) F(EVP_CipherInit_ex) F(EVP_CipherUpdate) F(EVP_PBE_scrypt)
/* clang-format on */

/* Filled by rw_openssl_load(). */
extern struct rw_openssl {
#define RW_OPENSSL_POINTER(name) __typeof__(name) *(name);
    RW_OPENSSL_FUNCTIONS(RW_OPENSSL_POINTER)
} rw_ossl;

/* Why this thread's last call failed; static. Empties the error queue. */
const char *rw_openssl_reason(void);
