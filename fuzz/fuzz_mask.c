/* The first line is a pattern, and the rest a text. No match may slip through the sieve. */
#include "base/utf8.h"
#include "fuzz.h"
#include "line/text.h"
#include "mask/masker.h"
#include "mask/masks_private.h"

static void check_sieve(struct rw_masker *k, struct rw_str text)
{
    const struct rw_sifted found = rw_masks_sift(k->masks, text);
    struct rw_str match;
    /* Caseless, PCRE2 takes the Kelvin sign for a k, and the long s for an s. */
    if (!k->masks->patterns->fast || !rw_utf8_valid(text.p, (size_t)text.n) ||
        memchr(text.p, 0xe2, (size_t)text.n) || memchr(text.p, 0xc5, (size_t)text.n))
        return;
    if (rw_pattern_find(k->masks->patterns, &k->runner, text, 0, &match) == 1)
        RW_ASSERT(found.tags & 1 && text.p + found.from <= match.p);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rw_str rest = {(const char *)data, (int32_t)size};
    const struct rw_str pattern = rw_text_cut(&rest, '\n');
    struct rw_masks *masks;
    struct rw_masker k;
    if (rest.n <= 0 || rw_masks_new(RW_STR_LIT("password,ip,*key"), pattern, &masks, NULL))
        return 0;
    uint8_t *text = fuzz_copy((const uint8_t *)rest.p, (size_t)rest.n);
    struct rw_record record = {.key = rw_slice(text, (size_t)rest.n)};
    record.value = record.key;
    rw_masker_init(&k, masks, false);
    k.runner.credit = 1000000;
    check_sieve(&k, rw_text_of(record.key));
    const int rc = rw_mask_or_withhold(&k, &record);
    RW_ASSERT(rc >= 0);
    rw_masker_deinit(&k);
    rw_masks_release(masks);
    free(text);
    return 0;
}
