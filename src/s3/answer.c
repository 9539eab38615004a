/* See answer.h. The codes are those of "Error responses" in Amazon's S3 API reference. */
#include "s3/answer.h"

#include <stdio.h>
#include "base/assert.h"
#include "base/datetime.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/trim.h"
#include "base/units.h"
#include "s3/place.h"
#include "s3/xml.h"

/* The inside of the document's one element, if that has this name; else null. */
static struct rw_str document(struct rw_str body, const char *name)
{
    struct rw_xml_element root;
    const bool is_it = rw_xml_next(&body, &root) == RW_OK && rw_str_is(root.name, name);
    return is_it ? root.inside : RW_STR_NULL;
}

/* ---- listings ---- */

/* Writes the text to *room, and moves that past it. NULL: it is none. */
static const char *keep_text(struct rw_str text, char **room)
{
    char *kept = *room;
    if (!rw_xml_decode(text, kept))
        return NULL;
    *room += strlen(kept) + 1;
    return kept;
}

static bool read_entry(const struct rw_s3_place *place, const char *asked, struct rw_str inside,
                       char **room, struct rw_bucket_entry *e)
{
    struct rw_str key = rw_str(keep_text(rw_xml_child(inside, "Key"), room));
    const struct rw_str size = rw_xml_child(inside, "Size");
    const struct rw_str time = rw_xml_child(inside, "LastModified");
    int64_t bytes;
    if (!key.p || !rw_text_skip(&key, place->prefix) || !rw_text_begins(key, asked) ||
        size.n <= 0 || !rw_units_parse_int(size, &bytes) || bytes < 0)
        return false;
    *e = (struct rw_bucket_entry){.key = key.p, .bytes = (uint64_t)bytes};
    if (time.n <= 0 || !rw_time_parse(time, &e->modified_ms))
        e->modified_ms = 0;
    const struct rw_str class = rw_xml_child(inside, "StorageClass");
    e->may_be_archived = rw_str_is(class, "GLACIER") || rw_str_is(class, "DEEP_ARCHIVE") ||
                         rw_str_is(class, "INTELLIGENT_TIERING");
    return true;
}

/* A token that does not change would make its caller list for ever. */
static bool read_next_page(const struct rw_bucket_call *call, struct rw_str all, char **room,
                           struct rw_bucket_page *page)
{
    const struct rw_str is_truncated = rw_xml_child(all, "IsTruncated");
    if (!rw_str_is(is_truncated, "true"))
        return rw_str_is(is_truncated, "false");
    page->next_page = keep_text(rw_xml_child(all, "NextContinuationToken"), room);
    return page->next_page && page->next_page[0] &&
           (!call->page || strcmp(call->page, page->next_page) != 0);
}

int rw_s3_listing_parse(const struct rw_s3_place *place, const struct rw_bucket_call *call,
                        struct rw_str body, struct rw_bucket_page **ret_page)
{
    const struct rw_str all = document(body, "ListBucketResult");
    struct rw_xml_element e;
    size_t n = 0;
    int rc;
    for (struct rw_str rest = all; (rc = rw_xml_next(&rest, &e)) == RW_OK;)
        n += rw_str_is(e.name, "Contents");
    if (all.n < 0 || rc != RW_E_NOT_FOUND)
        return RW_E_CORRUPT;
    /* Each text has lost at least its tags, so together they fit into the document's length. */
    struct rw_bucket_page *page =
        rw_zalloc(sizeof(*page) + n * sizeof(page->entries[0]) + (size_t)all.n);
    if (!page)
        return RW_E_NOMEM;
    char *room = (char *)&page->entries[n];
    bool is_fine = read_next_page(call, all, &room, page);
    for (struct rw_str rest = all; is_fine && rw_xml_next(&rest, &e) == RW_OK;)
        if (rw_str_is(e.name, "Contents"))
            is_fine = read_entry(place, call->key, e.inside, &room, &page->entries[page->n++]);
    if (!is_fine) {
        rw_free(page);
        return RW_E_CORRUPT;
    }
    *ret_page = page;
    return RW_OK;
}

/* ---- refusals ---- */

enum { QUOTE_BESIDE_ADVICE_MAX = 150 };

#define WRONG_REGION "the bucket is in another region; correct rollway.cold.region and .endpoint"
#define OLD_TOKEN    "the session token is wrong or has expired; renew the credentials"

static const struct {
    const char *name;
    int code;
    const char *words;
} known[] = {
    {"NoSuchKey", RW_E_NOT_FOUND, "the object is not in the bucket"},
    {"NoSuchBucket", RW_E_INVAL,
     "the bucket does not exist; create it, or correct rollway.cold.bucket and .path.style"},
    {"InvalidBucketName", RW_E_INVAL, "the store does not allow the name in rollway.cold.bucket"},
    {"PermanentRedirect", RW_E_INVAL, WRONG_REGION},
    {"AuthorizationHeaderMalformed", RW_E_INVAL, WRONG_REGION},
    {"IllegalLocationConstraintException", RW_E_INVAL, WRONG_REGION},
    {"InvalidRegion", RW_E_INVAL, WRONG_REGION},
    {"InvalidAccessKeyId", RW_E_AUTH, "the store does not know the access key id"},
    {"SignatureDoesNotMatch", RW_E_AUTH,
     "the secret access key is wrong, or a proxy changes the requests"},
    {"ExpiredToken", RW_E_AUTH, OLD_TOKEN},
    {"InvalidToken", RW_E_AUTH, OLD_TOKEN},
    {"InvalidTokenId", RW_E_AUTH, OLD_TOKEN},
    {"TokenRefreshRequired", RW_E_AUTH, OLD_TOKEN},
    {"RequestTimeTooSkewed", RW_E_AUTH,
     "the clocks of this machine and of the store differ by more than 15 minutes"},
    {"InvalidObjectState", RW_E_AUTH,
     "the object was archived; restore it, and keep lifecycle rules off the prefix"},
    {"InvalidRange", RW_E_SHORT, "the object is shorter than it should be"},
    {"RequestTimeout", RW_E_AGAIN, "the request came too slowly for the store"},
    {"IncompleteBody", RW_E_AGAIN, "the object was cut off on its way"},
    {"BadDigest", RW_E_AGAIN, "the object was damaged on its way"},
};

static const char *const rights[RW_BUCKET_VERBS] = {
    [RW_BUCKET_PUT] = "the keys lack the right s3:PutObject",
    [RW_BUCKET_GET] = "the keys lack the right s3:GetObject, or the object is missing and they "
                      "lack s3:ListBucket",
    [RW_BUCKET_LIST] = "the keys lack the right s3:ListBucket",
    [RW_BUCKET_REMOVE] = "the keys lack the right s3:DeleteObject, or the object is locked"};

void rw_s3_quote(struct rw_str text, char *out, size_t size)
{
    char plain[1024];
    size_t n = 0;
    text = rw_trim(text, " \t\r\n");
    if (text.n > 0 && (size_t)text.n < sizeof(plain) && rw_xml_decode(text, plain))
        text = rw_str(plain);
    for (; (int32_t)n < text.n && n + 1 < size; n++)
        out[n] = (char)(text.p[n] >= ' ' && text.p[n] <= '~' ? text.p[n] : '?');
    out[n] = 0;
}

/* KMS passes its own limit on with status 400. */
bool rw_s3_is_throttled(int status, const char *name)
{
    return status == 429 || status == 503 || strstr(name, "Throttl") || strstr(name, "SlowDown") ||
           strstr(name, "TooManyRequests") || strcmp(name, "RequestLimitExceeded") == 0;
}

bool rw_s3_refusal_throttles(int status, struct rw_str body)
{
    char name[48];
    rw_s3_quote(rw_xml_child(document(body, "Error"), "Code"), name, sizeof(name));
    return rw_s3_is_throttled(status, name);
}

bool rw_s3_is_error(struct rw_str body)
{
    return document(body, "Error").n >= 0;
}

static int code_of_status(int status)
{
    if ((status >= 500 && status != 501) || status < 300 || status == 307 || status == 408 ||
        status == 409)
        return RW_E_AGAIN;
    return status == 401 || status == 403 ? RW_E_AUTH : status == 416 ? RW_E_SHORT : RW_E_INVAL;
}

/* A guess at the missing right would mislead where the store names it. */
static const char *advice_for(enum rw_bucket_verb verb, int status, const char *name,
                              const char *message)
{
    if (strcmp(name, "AccessDenied") == 0)
        return strlen(message) <= sizeof("Access Denied.") ? rights[verb] : "";
    if (verb == RW_BUCKET_LIST && status == 400 && strstr(message, "delimiter"))
        return RW_S3_DIRECTORY_BUCKET;
    if (status / 100 == 3)
        return "it redirects; " WRONG_REGION;
    if (name[0])
        return "";
    return code_of_status(status) == RW_E_AGAIN
               ? "the store is busy or has failed"
               : "that is no answer of an S3 store; check rollway.cold.endpoint";
}

int rw_s3_refusal(const struct rw_s3_place *place, enum rw_bucket_verb verb, int status,
                  struct rw_str body, struct rw_err *ret_err)
{
    const struct rw_str error = document(body, "Error");
    char name[48], message[sizeof(ret_err->text)], region[32];
    rw_s3_quote(rw_xml_child(error, "Code"), name, sizeof(name));
    rw_s3_quote(error.n >= 0 ? rw_xml_child(error, "Message") : body, message, sizeof(message));
    rw_s3_quote(rw_xml_child(error, "Region"), region, sizeof(region));
    /* Only NoSuchKey says that an object is missing: a 404 may come from any proxy. */
    int code = code_of_status(status);
    const char *advice = advice_for(verb, status, name, message);
    if (rw_s3_is_throttled(status, name)) {
        code = RW_E_AGAIN;
        advice = "the store is busy, or asks for fewer requests";
    }
    for (size_t i = 0; i < RW_COUNT(known); i++)
        if (!strcmp(name, known[i].name)) {
            code = known[i].code;
            advice = known[i].words;
        }
    if (code == RW_E_NOT_FOUND && verb != RW_BUCKET_GET && verb != RW_BUCKET_REMOVE)
        code = RW_E_INVAL;
    const bool names_region = code == RW_E_INVAL && region[0] && strcmp(region, place->region) != 0;
    const int message_max = advice[0] ? QUOTE_BESIDE_ADVICE_MAX : (int)sizeof(message);
    return rw_err_set(ret_err, code, "%.100s answers %d%s%s%s%.*s%s%s%s%s%s", place->host, status,
                      name[0] ? " " : "", name, message[0] ? " (" : "", message_max, message,
                      message[0] ? ")" : "", advice[0] ? ": " : "", advice,
                      names_region ? "; it names the region " : "", names_region ? region : "");
}
