/*
 * The least that a server can do over TLS, for one client after the other (bench/security.py).
 *
 *   bench_tls_limit PORT PEM FILE fetch BYTES    answers each frame with so many bytes of FILE
 *   bench_tls_limit PORT PEM FILE produce        writes each frame into new pages of FILE
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <unistd.h>

enum { PIECE = 256 << 10, FRAME_MAX = 4 << 20, FILE_BYTES = 64 << 20 };

static uint8_t buffer[FRAME_MAX];

static bool read_all(SSL *ssl, void *p, size_t n)
{
    for (size_t at = 0, got; at < n; at += got)
        if (!SSL_read_ex(ssl, (uint8_t *)p + at, n - at, &got))
            return false;
    return true;
}

static bool send_range(SSL *ssl, int file, off_t at, size_t n)
{
    for (size_t done = 0, piece; done < n; done += piece) {
        piece = n - done < PIECE ? n - done : PIECE;
        if (pread(file, buffer, piece, at + (off_t)done) != (ssize_t)piece ||
            SSL_write(ssl, buffer, (int)piece) <= 0)
            return false;
    }
    return true;
}

/* answer_bytes 0: it is written to. */
static void serve(SSL *ssl, int file, size_t answer_bytes)
{
    const uint32_t answer_size = htonl((uint32_t)answer_bytes);
    uint32_t size;
    for (off_t at = 0; read_all(ssl, &size, 4) && (size = ntohl(size)) <= FRAME_MAX &&
                       read_all(ssl, buffer, size);) {
        if (at + FRAME_MAX > FILE_BYTES) {
            at = 0;
            if (!answer_bytes && ftruncate(file, 0))
                return;
        }
        if ((!answer_bytes && pwrite(file, buffer, size, at) != (ssize_t)size) ||
            SSL_write(ssl, &answer_size, 4) <= 0 || !send_range(ssl, file, at, answer_bytes))
            return;
        at += (off_t)(answer_bytes ? answer_bytes : size);
    }
}

int main(int argc, char **argv)
{
    static const int on = 1;
    if (argc < 5)
        return 2;
    const size_t answer_bytes = argc > 5 ? strtoul(argv[5], NULL, 10) : 0;
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)strtoul(argv[1], NULL, 10)),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int file = open(argv[3], O_RDWR | O_CREAT | O_TRUNC, 0600);
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    for (size_t n = 0; answer_bytes && n < FILE_BYTES; n += FRAME_MAX)
        if (write(file, buffer, FRAME_MAX) != FRAME_MAX)
            return 1;
    if (file < 0 || listener < 0 || !context ||
        !SSL_CTX_use_certificate_chain_file(context, argv[2]) ||
        !SSL_CTX_use_PrivateKey_file(context, argv[2], SSL_FILETYPE_PEM) ||
        !SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") ||
        bind(listener, (const struct sockaddr *)&address, sizeof(address)) || listen(listener, 8))
        return 1;
    SSL_CTX_set_read_ahead(context, 1);
    signal(SIGPIPE, SIG_IGN);
    for (int fd; (fd = accept(listener, NULL, NULL)) >= 0; close(fd)) {
        SSL *ssl = SSL_new(context);
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
        if (ssl && SSL_set_fd(ssl, fd) && SSL_accept(ssl) == 1)
            serve(ssl, file, answer_bytes);
        SSL_free(ssl);
    }
    return 1;
}
