/*
 * The functions of the compression libraries and of libmd that we call, for the shared logging
 * library: each loads its library when it is called first. So a program that writes plain files
 * needs libc alone, and does not pay for the start of four libraries. Whatever is linked statically
 * has the libraries themselves, and not this file.
 *
 * A library that is not there: its functions fail as for want of memory. rw_compress() at the start
 * tells before anything is lost.
 */
#include <libdeflate.h>
#include <lz4frame.h>
#include <sha1.h>
#include <sha2.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>
#include "os/stand_in.h"

/* The version that we were compiled for is in the name. */
static struct rw_library zlib = {"libz.so.1", NULL}, deflate_library = {"libdeflate.so.0", NULL},
                         lz4 = {"liblz4.so.1", NULL}, zstd = {"libzstd.so.1", NULL},
                         md = {"libmd.so.0", NULL};

/* What was never made needs no library to free it. */
#define FREE(library, type, name, parameter)                                                       \
    type name(parameter *p)                                                                        \
    {                                                                                              \
        static _Atomic(void *) found;                                                              \
        return p ? ((__typeof__(&name))rw_library_find(&library, #name, &found))(p) : (type)0;     \
    }

CALL(zlib, Z_MEM_ERROR, int, deflateInit2_,
     (z_streamp s, int level, int method, int window, int memory, int strategy, const char *version,
      int size),
     (s, level, method, window, memory, strategy, version, size))
CALL(zlib, Z_MEM_ERROR, int, deflate, (z_streamp s, int flush), (s, flush))
CALL(zlib, Z_MEM_ERROR, int, deflateEnd, (z_streamp s), (s))
CALL(zlib, Z_MEM_ERROR, int, inflateInit2_,
     (z_streamp s, int window, const char *version, int size), (s, window, version, size))
CALL(zlib, Z_MEM_ERROR, int, inflate, (z_streamp s, int flush), (s, flush))
CALL(zlib, Z_MEM_ERROR, int, inflateReset, (z_streamp s), (s))
CALL(zlib, Z_MEM_ERROR, int, inflateEnd, (z_streamp s), (s))

CALL(deflate_library, NULL, struct libdeflate_compressor *, libdeflate_alloc_compressor,
     (int level), (level))
CALL(deflate_library, NULL, struct libdeflate_decompressor *, libdeflate_alloc_decompressor, (void),
     ())
CALL(deflate_library, 0, size_t, libdeflate_gzip_compress,
     (struct libdeflate_compressor * c, const void *in, size_t n, void *out, size_t room),
     (c, in, n, out, room))
CALL(deflate_library, 0, size_t, libdeflate_gzip_compress_bound,
     (struct libdeflate_compressor * c, size_t n), (c, n))
CALL(deflate_library, LIBDEFLATE_BAD_DATA, enum libdeflate_result, libdeflate_gzip_decompress_ex,
     (struct libdeflate_decompressor * d, const void *in, size_t n, void *out, size_t room,
      size_t *ret_in, size_t *ret_out),
     (d, in, n, out, room, ret_in, ret_out))
FREE(deflate_library, void, libdeflate_free_compressor, struct libdeflate_compressor)
FREE(deflate_library, void, libdeflate_free_decompressor, struct libdeflate_decompressor)

#define LZ4_ERROR ((size_t)-1)
CALL(lz4, 1, unsigned, LZ4F_isError, (LZ4F_errorCode_t code), (code))
CALL(lz4, "ERROR_allocation_failed", const char *, LZ4F_getErrorName, (LZ4F_errorCode_t code),
     (code))
CALL(lz4, 0, int, LZ4F_compressionLevel_max, (void), ())
CALL(lz4, LZ4_ERROR, LZ4F_errorCode_t, LZ4F_createCompressionContext,
     (LZ4F_cctx * *ret, unsigned version), (ret, version))
CALL(lz4, LZ4_ERROR, LZ4F_errorCode_t, LZ4F_createDecompressionContext,
     (LZ4F_dctx * *ret, unsigned version), (ret, version))
CALL(lz4, 0, size_t, LZ4F_compressBound, (size_t n, const LZ4F_preferences_t *p), (n, p))
CALL(lz4, LZ4_ERROR, size_t, LZ4F_compressBegin,
     (LZ4F_cctx * c, void *out, size_t room, const LZ4F_preferences_t *p), (c, out, room, p))
CALL(lz4, LZ4_ERROR, size_t, LZ4F_compressUpdate,
     (LZ4F_cctx * c, void *out, size_t room, const void *in, size_t n,
      const LZ4F_compressOptions_t *o),
     (c, out, room, in, n, o))
CALL(lz4, LZ4_ERROR, size_t, LZ4F_compressEnd,
     (LZ4F_cctx * c, void *out, size_t room, const LZ4F_compressOptions_t *o), (c, out, room, o))
CALL(lz4, LZ4_ERROR, size_t, LZ4F_decompress,
     (LZ4F_dctx * d, void *out, size_t *room, const void *in, size_t *n,
      const LZ4F_decompressOptions_t *o),
     (d, out, room, in, n, o))
FREE(lz4, LZ4F_errorCode_t, LZ4F_freeCompressionContext, LZ4F_cctx)
FREE(lz4, LZ4F_errorCode_t, LZ4F_freeDecompressionContext, LZ4F_dctx)

#define ZSTD_ERROR ((size_t)-1)
CALL(zstd, 1, unsigned, ZSTD_isError, (size_t code), (code))
CALL(zstd, ZSTD_error_memory_allocation, ZSTD_ErrorCode, ZSTD_getErrorCode, (size_t code), (code))
CALL(zstd, 22, int, ZSTD_maxCLevel, (void), ())
CALL(zstd, -22, int, ZSTD_minCLevel, (void), ())
CALL(zstd, NULL, ZSTD_CCtx *, ZSTD_createCCtx, (void), ())
CALL(zstd, NULL, ZSTD_DCtx *, ZSTD_createDCtx, (void), ())
CALL(zstd, 0, size_t, ZSTD_sizeof_DCtx, (const ZSTD_DCtx *d), (d))
CALL(zstd, 0, size_t, ZSTD_compressBound, (size_t n), (n))
CALL(zstd, ZSTD_ERROR, size_t, ZSTD_compress2,
     (ZSTD_CCtx * c, void *out, size_t room, const void *in, size_t n), (c, out, room, in, n))
CALL(zstd, ZSTD_ERROR, size_t, ZSTD_CCtx_reset, (ZSTD_CCtx * c, ZSTD_ResetDirective how), (c, how))
CALL(zstd, ZSTD_ERROR, size_t, ZSTD_CCtx_setParameter,
     (ZSTD_CCtx * c, ZSTD_cParameter parameter, int value), (c, parameter, value))
CALL(zstd, ZSTD_ERROR, size_t, ZSTD_compressStream2,
     (ZSTD_CCtx * c, ZSTD_outBuffer *out, ZSTD_inBuffer *in, ZSTD_EndDirective end),
     (c, out, in, end))
CALL(zstd, ZSTD_ERROR, size_t, ZSTD_DCtx_reset, (ZSTD_DCtx * d, ZSTD_ResetDirective how), (d, how))
CALL(zstd, ZSTD_ERROR, size_t, ZSTD_DCtx_setParameter,
     (ZSTD_DCtx * d, ZSTD_dParameter parameter, int value), (d, parameter, value))
CALL(zstd, ZSTD_CONTENTSIZE_ERROR, unsigned long long, ZSTD_getFrameContentSize,
     (const void *in, size_t n), (in, n))
CALL(zstd, ZSTD_ERROR, size_t, ZSTD_decompressStream,
     (ZSTD_DCtx * d, ZSTD_outBuffer *out, ZSTD_inBuffer *in), (d, out, in))
FREE(zstd, size_t, ZSTD_freeCCtx, ZSTD_CCtx)
FREE(zstd, size_t, ZSTD_freeDCtx, ZSTD_DCtx)

/* Without libmd these do nothing, which client/security.c finds out before a hash counts. */
#define HASH(name, state, size)                                                                    \
    CALL(md, (void)0, void, name##Init, (state * s), (s))                                          \
    CALL(md, (void)0, void, name##Update, (state * s, const uint8_t *p, size_t n), (s, p, n))      \
    CALL(md, (void)0, void, name##Final, (uint8_t ret[size], state * s), (ret, s))
HASH(SHA1, SHA1_CTX, SHA1_DIGEST_LENGTH)
HASH(SHA256, SHA2_CTX, SHA256_DIGEST_LENGTH)
HASH(SHA512, SHA2_CTX, SHA512_DIGEST_LENGTH)
