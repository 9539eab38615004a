/* See mapping.h. */
#include "os/mapping.h"

#include <sys/mman.h>

#include "os/os.h"

const uint8_t *rw_os_mapping_open(const struct rw_file *file, size_t n)
{
    void *p = mmap(NULL, n, PROT_READ, MAP_SHARED, rw_os_file_fd(file), 0);
    if (p == MAP_FAILED)
        return NULL;
    (void)madvise(p, n, MADV_RANDOM); /* a hint */
    return p;
}

void rw_os_mapping_close(const uint8_t *p, size_t n)
{
    union {
        const uint8_t *given;
        void *mapped;
    } address = {p};
    if (p)
        munmap(address.mapped, n);
}
