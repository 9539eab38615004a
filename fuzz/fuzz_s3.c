/* What a store answers, as a listing and as a refusal, a file of credentials, and what STS answers.
 */
#include "base/mem.h"
#include "fuzz.h"
#include "s3/answer.h"
#include "s3/identity.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct rw_s3_place place = {.host = "store", .prefix = "p/"};
    const struct rw_str text = {(const char *)data, (int32_t)size};
    struct rw_bucket_page *page;
    struct rw_s3_keys keys;
    struct rw_err err;
    if (rw_s3_listing_parse(&place, &(struct rw_bucket_call){.key = "t/"}, text, &page) == RW_OK) {
        for (size_t i = 0; i < page->n; i++)
            RW_ASSERT(strncmp(page->entries[i].key, "t/", 2) == 0);
        RW_ASSERT(!page->next_page || strlen(page->next_page) > 0);
        rw_free(page);
    }
    RW_ASSERT(rw_s3_refusal(&place, RW_BUCKET_GET, 400, text, &err) != RW_OK);
    RW_ASSERT(!strpbrk(err.text, "\r\n\033"));
    if (rw_s3_keys_parse(text, "default", &keys, NULL) == RW_OK)
        RW_ASSERT(!strpbrk(keys.id, "\r\n") && !strpbrk(keys.token, "\r\n"));
    if (rw_s3_assume_role_read(text, &keys, NULL) == RW_OK)
        RW_ASSERT(!strpbrk(keys.id, "\r\n") && !strpbrk(keys.token, "\r\n"));
    RW_ASSERT(rw_s3_identity_refusal(400, text, &err) != RW_OK && !strpbrk(err.text, "\r\n\033"));
    return 0;
}
