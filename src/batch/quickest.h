/* For a batch that is sent once and not kept. In compress.c. */
#pragma once

#include <stdint.h>

/* A level of zstd: its level 1 with a smaller table, an eighth faster and 3 % larger. */
#define RW_ZSTD_QUICKEST (INT32_MIN + 1)
