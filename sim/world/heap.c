/* Each block begins with its link. The linker's names for the two sides of --wrap are labels. */
#include "sim/world/heap.h"

#include <malloc.h>
#include <string.h>

/* Of a block that is freed: who still reads it must not find what was there. */
#define SPOILED_BYTES_MAX 2048

void *system_malloc(size_t size) __asm__("__real_malloc");
void *system_realloc(void *p, size_t size) __asm__("__real_realloc");
void system_free(void *p) __asm__("__real_free");

void *owned_malloc(size_t size) __asm__("__wrap_malloc");
void *owned_calloc(size_t count, size_t size) __asm__("__wrap_calloc");
void *owned_realloc(void *p, size_t size) __asm__("__wrap_realloc");
void owned_free(void *p) __asm__("__wrap_free");

static struct rw_sim_heap *in_use;

void rw_sim_heap_init(struct rw_sim_heap *h)
{
    rw_list_init(&h->blocks);
}

size_t rw_sim_heap_bytes(const struct rw_sim_heap *h)
{
    size_t bytes = 0;
    RW_LIST_EACH (block, &h->blocks)
        bytes += malloc_usable_size(block) - sizeof(*block);
    return bytes;
}

struct rw_sim_heap *rw_sim_heap_use(struct rw_sim_heap *h)
{
    struct rw_sim_heap *was = in_use;
    in_use = h;
    return was;
}

size_t rw_sim_heap_clear(struct rw_sim_heap *h)
{
    size_t n = 0;
    RW_LIST_EACH_SAFE (block, next, &h->blocks) {
        system_free(block);
        n++;
    }
    rw_list_init(&h->blocks);
    return n;
}

void *owned_malloc(size_t size)
{
    struct rw_link *block = system_malloc(sizeof(*block) + size);
    if (!block)
        return NULL;
    if (in_use)
        rw_list_push(&in_use->blocks, block);
    else
        rw_list_init(block);
    return block + 1;
}

void *owned_calloc(size_t count, size_t size)
{
    size_t total;
    void *p = __builtin_mul_overflow(count, size, &total) ? NULL : owned_malloc(total);
    return p ? memset(p, 0, total) : NULL;
}

/* The block stays in its heap. */
void *owned_realloc(void *p, size_t size)
{
    if (!p)
        return owned_malloc(size);
    struct rw_link *block = (struct rw_link *)p - 1;
    struct rw_link *next = rw_list_empty(block) ? NULL : block->next;
    rw_list_remove(block);
    struct rw_link *moved = system_realloc(block, sizeof(*block) + size);
    if (moved)
        block = moved;
    if (next)
        rw_list_insert_before(next, block);
    else
        rw_list_init(block);
    return moved ? moved + 1 : NULL;
}

void owned_free(void *p)
{
    if (!p)
        return;
    struct rw_link *block = (struct rw_link *)p - 1;
    rw_list_remove(block);
    const size_t size = malloc_usable_size(block);
    memset(block, 0xa5, size < SPOILED_BYTES_MAX ? size : SPOILED_BYTES_MAX);
    system_free(block);
}
