/* Every length at every alignment, up to the edges of a page whose neighbours can not be read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sys/mman.h>
#include <unistd.h>
#include "base/copy_string.h"

static void check_short(const char *text, size_t n)
{
    uint8_t to[RW_STRING_BLOCK + 1] = {[RW_STRING_BLOCK] = '#'};
    unsigned length;
    const size_t at = (uintptr_t)text % RW_STRING_PAGE;
    if (rw_copy_short_string(to, text, &length))
        assert_true(length == n && memcmp(to, text, n) == 0);
    else
        assert_true(n >= RW_STRING_BLOCK || at == 0 || at > RW_STRING_PAGE - RW_STRING_BLOCK);
    assert_int_equal(to[RW_STRING_BLOCK], '#');
    assert_false(rw_copy_short_string(to, NULL, &length));
}

static void check(const char *text, size_t n)
{
    uint8_t to[200];
    check_short(text, n);
    for (size_t room = 0; room < 110; room++) {
        memset(to, '#', sizeof(to));
        uint8_t *end = rw_copy_string(to, to + room, text);
        assert_ptr_equal(end, n <= room ? to + n : NULL);
        assert_true(!end || memcmp(to, text, n) == 0);
        assert_int_equal((end ? end : to + room)[RW_STRING_BLOCK], '#');
    }
}

static void test_lengths_and_alignments(void **state)
{
    (void)state;
    size_t size = (size_t)sysconf(_SC_PAGESIZE);
    char *all = mmap(NULL, 3 * size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    char *page = all + size;
    assert_int_equal(mprotect(page, size, PROT_READ | PROT_WRITE), 0);
    for (size_t n = 0; n < 100; n++)
        for (size_t gap = 0; gap < 32; gap++) {
            memset(page, 0, size);
            check(memset(page + gap, 'x', n), n);
            check(memset(page + size - 1 - gap - n, 0xff, n), n);
        }
    munmap(all, 3 * size);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_lengths_and_alignments)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
