/*
 * The functions of libsnappy, for both shared libraries. libsnappy brings libstdc++ along, so it is
 * loaded only for the first snappy batch. A missing library must not look like a corrupt batch.
 */
#include <snappy-c.h>
#include "os/stand_in.h"

static struct rw_library snappy = {"libsnappy.so.1", NULL};

CALL(snappy, 0, size_t, snappy_max_compressed_length, (size_t source_length), (source_length))
CALL(snappy, SNAPPY_BUFFER_TOO_SMALL, snappy_status, snappy_compress,
     (const char *input, size_t input_length, char *compressed, size_t *compressed_length),
     (input, input_length, compressed, compressed_length))
CALL(snappy, SNAPPY_BUFFER_TOO_SMALL, snappy_status, snappy_uncompressed_length,
     (const char *compressed, size_t compressed_length, size_t *result),
     (compressed, compressed_length, result))
CALL(snappy, SNAPPY_BUFFER_TOO_SMALL, snappy_status, snappy_uncompress,
     (const char *compressed, size_t compressed_length, char *uncompressed,
      size_t *uncompressed_length),
     (compressed, compressed_length, uncompressed, uncompressed_length))
