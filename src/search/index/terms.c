/* Words go through a hash table, which stays small. Numbers, most of which occur once, are only
 * appended, and are sorted by radix at the end. */
#include "search/index/terms.h"

#include <stdlib.h>
#include "base/mem.h"
#include "cold/packer.h"
#include "search/index/hash.h"
#include "search/index/precision.h"

enum { SLOTS_FIRST = 4096, SLOTS_PER_WORD = 4, FREQUENT_PAIR_RECORDS = 128, LARGE_LIST = 16384 };

static inline uint64_t hash_word(const struct rw_terms *t, struct rw_str word)
{
    uint64_t h = rw_token_key(word) * t->seed;
    for (int32_t at = 8; at < word.n; at += 8)
        h = (h ^ h >> 29 ^ rw_token_key((struct rw_str){word.p + at, word.n - at})) * t->seed;
    return (h ^ h >> 32) * RW_GOLDEN_RATIO >> 32;
}

/* The slot with the word's position + 1, or the empty one where it belongs. */
static inline uint32_t *slot_of(const struct rw_terms *t, struct rw_str word)
{
    const uint64_t key = rw_token_key(word);
    for (size_t i = hash_word(t, word);; i++) {
        uint32_t *slot = &t->slots[i & (t->n_slots - 1)];
        if (!*slot)
            return slot;
        const struct rw_word *w = &t->words[*slot - 1];
        if (w->key == key && w->n == word.n && (word.n <= 8 || memcmp(w->text, word.p, w->n) == 0))
            return slot;
    }
}

static bool grow_words(struct rw_terms *t)
{
    const size_t n = t->n_slots ? 2 * t->n_slots : SLOTS_FIRST;
    struct rw_word *words = rw_realloc_array(t->words, n / SLOTS_PER_WORD, sizeof(*words));
    uint32_t *slots = words ? rw_zalloc(n * sizeof(*slots)) : NULL;
    memset(t->seen, 0, sizeof(t->seen));
    if (words)
        t->words = words;
    if (!slots)
        return false;
    rw_free(t->slots);
    t->slots = slots;
    t->n_slots = n;
    for (uint32_t i = 0; i < t->n_words; i++)
        *slot_of(t, (struct rw_str){words[i].text, words[i].n}) = i + 1;
    return true;
}

struct rw_terms *rw_terms_new(uint64_t seed, void (*give_way)(void))
{
    struct rw_terms *t = rw_zalloc(sizeof(*t));
    if (!t)
        return NULL;
    t->seed = seed | 1;
    t->give_way = give_way;
    rw_arena_init(&t->texts, 0);
    if (grow_words(t))
        return t;
    rw_terms_free(t);
    return NULL;
}

void rw_terms_free(struct rw_terms *t)
{
    if (!t)
        return;
    for (size_t i = 0; i < RW_TERM_CLASSES; i++)
        rw_free(t->classes[i].at);
    rw_free(t->words);
    rw_free(t->slots);
    rw_arena_deinit(&t->texts);
    rw_tokens_deinit(&t->tokens);
    rw_free(t);
}

void rw_terms_inherit(struct rw_terms *t, struct rw_terms *old)
{
    for (size_t i = 0; old && i < RW_TERM_CLASSES; i++) {
        t->classes[i] = old->classes[i];
        t->classes[i].n = 0;
        old->classes[i].at = NULL;
    }
    rw_terms_free(old);
}

static bool resize_list(struct rw_postings *list, size_t cap)
{
    struct rw_posting *at = rw_realloc_array(list->at, cap, sizeof(*at));
    if (at)
        *list = (struct rw_postings){at, list->n, cap, list->n};
    return at;
}

/* Inherited lists may be far larger than this stripe needs. */
static void trim_lists(struct rw_terms *t)
{
    for (struct rw_postings *list = t->classes; list < t->classes + RW_TERM_CLASSES; list++)
        if (list->most > LARGE_LIST && list->n < list->most / 4)
            t->failed |= !resize_list(list, list->n);
        else if (list->n > list->most)
            list->most = list->n;
}

static __attribute__((noinline)) bool grow_list(struct rw_terms *t, struct rw_postings *list)
{
    const size_t cap = 2 * list->cap + 16, mapped = RW_MAPPED_BYTES / sizeof(*list->at) + 1;
    if (list->cap >= LARGE_LIST)
        trim_lists(t);
    t->failed |= !resize_list(list, list->cap >= LARGE_LIST && cap < mapped ? mapped : cap);
    return !t->failed;
}

static inline void add_posting(struct rw_terms *t, unsigned class, uint64_t term)
{
    struct rw_postings *list = &t->classes[class];
    if (list->n == list->cap && !grow_list(t, list))
        return;
    list->at[list->n++] = (struct rw_posting){term, t->granule};
    t->memory += sizeof(struct rw_posting);
}

static inline void add_number(struct rw_terms *t, unsigned class, uint64_t number)
{
    struct rw_posting *recent = &t->recent[(number * RW_GOLDEN_RATIO >> 53) % RW_TERMS_RECENT];
    const uint16_t where = (uint16_t)(class * RW_GRANULES_MAX + t->granule);
    if (recent->term == number && recent->granule == where)
        return;
    *recent = (struct rw_posting){number, where};
    add_posting(t, class, number);
}

/* Its position + 1; 0: no memory. */
static uint32_t insert_word(struct rw_terms *t, struct rw_str word)
{
    const size_t padded = ((size_t)word.n + 7) / 8 * 8; /* keys are read eight bytes at a time */
    char *text = rw_arena_alloc(&t->texts, padded);
    if (!text || (t->n_words == t->n_slots / SLOTS_PER_WORD && !grow_words(t))) {
        t->failed = true;
        return 0;
    }
    t->words[t->n_words] = (struct rw_word){.key = rw_token_key(word),
                                            .text = memcpy(text, word.p, padded),
                                            .id = (uint32_t)t->n_words,
                                            .n = (uint16_t)word.n,
                                            .last_granule = RW_GRANULES_MAX};
    t->memory += sizeof(struct rw_word) + padded + 2 * SLOTS_PER_WORD * sizeof(*t->slots);
    return *slot_of(t, word) = (uint32_t)++t->n_words;
}

static struct rw_word *add_word(struct rw_terms *t, struct rw_str word)
{
    if (word.n > RW_WORD_BYTES_MAX) {
        word.n = RW_WORD_BYTES_MAX;
        rw_granule_set_add(&t->gaps.cut_words, t->granule);
    }
    uint32_t found = *slot_of(t, word);
    if (!found && !(found = insert_word(t, word)))
        return NULL;
    struct rw_word *w = &t->words[found - 1];
    if (w->last_granule != t->granule) {
        w->last_granule = t->granule;
        add_posting(t, RW_CLASS_WORD, w->id);
    }
    return w;
}

static __attribute__((noinline)) struct rw_word *add_token(struct rw_terms *t, struct rw_str token)
{
    const unsigned class = rw_token_class(token);
    if (class == RW_CLASS_WORD)
        return add_word(t, token);
    if (class == RW_CLASS_LONG_NUMBER)
        rw_granule_set_add(&t->gaps.long_numbers, t->granule);
    if (token.n > RW_TRACE_ID_DIGITS)
        rw_granule_set_add(&t->gaps.longer_than_ids, t->granule);
    add_number(t, class, rw_token_number(token));
    return NULL;
}

/* bytes: those of a token of up to eight, the last one lowest. */
static inline void add_short_decimal(struct rw_terms *t, unsigned digits, uint64_t bytes)
{
    uint64_t number = bytes & 0x0f0f0f0f0f0f0f0f;
    number = (number | number >> 4) & 0x00ff00ff00ff00ff;
    number = (number | number >> 8) & 0x0000ffff0000ffff;
    if (digits > 3)
        add_number(t, digits, (uint32_t)(number | number >> 16));
    else /* whether these are repeats can not be predicted, so there is no branch on it */
        t->has_three_digits[number] |= digits == 3;
}

/* Most words are short and were seen a few lines ago. */
static inline struct rw_word *add_short_token(struct rw_terms *t, struct rw_str token,
                                              uint64_t bytes)
{
    struct rw_seen_token *seen = &t->seen[bytes * RW_GOLDEN_RATIO >> (64 - RW_TERMS_SEEN_BITS)];
    if (__builtin_expect(seen->bytes != bytes, 0))
        *seen = (struct rw_seen_token){bytes, add_token(t, token)};
    return seen->word;
}

static void count_pair(struct rw_terms *t, uint32_t first, uint32_t second)
{
    struct rw_word_pair *pair = rw_word_pair_find(t->pairs, first, second);
    if (!pair || pair->last_record == t->record)
        return;
    pair->last_record = t->record;
    pair->granule = t->granule;
    pair->records++;
    pair->bytes += t->line_bytes;
}

void rw_terms_add(struct rw_terms *t, struct rw_str text, bool counted)
{
    const uint64_t not_in_digits =
        0xc0c0c0c0c0c0c0c0; /* any other byte of a token has one of them */
    t->failed |= !rw_tokens_split(&t->tokens, text);
    const char *pair_at = NULL; /* where a word would make a pair with `previous` */
    uint32_t previous = 0;
    for (size_t i = 0; i < t->tokens.n; i++) {
        const struct rw_str token = rw_token(&t->tokens, i);
        const char *end = token.p + token.n;
        const uint64_t bytes = rw_load_be64(token.p) >> (-8 * token.n & 63);
        uint64_t address;
        if (token.n <= 8 && !(bytes & not_in_digits)) {
            add_short_decimal(t, (unsigned)token.n, bytes);
            if (*end == '.' && rw_tokens_address(&t->tokens, i, &address))
                add_number(t, RW_CLASS_ADDRESS, address);
            continue;
        }
        struct rw_word *w = token.n <= 8 ? add_short_token(t, token, bytes) : add_token(t, token);
        if (!w || !counted)
            continue;
        if (w->last_record != t->record) {
            w->last_record = t->record;
            w->records++;
            w->bytes += t->line_bytes;
        }
        if (rw_text_is_digit(end[-1])) /* ids would fill the table of pairs */
            continue;
        if (token.p == pair_at && token.p[-1] == ' ')
            count_pair(t, previous, w->id);
        previous = w->id;
        pair_at = end + 1;
    }
}

void rw_terms_end_granule(struct rw_terms *t)
{
    const bool *all = t->has_three_digits, *end = all + sizeof(t->has_three_digits);
    for (const bool *p = all; (p = memchr(p, true, (size_t)(end - p))); p++)
        add_posting(t, 3, (uint64_t)(p - all));
    memset(t->has_three_digits, 0, sizeof(t->has_three_digits));
    memset(t->seen, 0, sizeof(t->seen));
}

/* It becomes a word with a blank in it, of which only the counts are looked up. */
static void add_pair(struct rw_terms *t, const struct rw_word_pair *pair)
{
    const struct rw_word a = t->words[pair->first], b = t->words[pair->second];
    char text[RW_WORD_BYTES_MAX] = {0};
    if (a.n + 1 + b.n >= RW_WORD_BYTES_MAX)
        return;
    memcpy(text, a.text, a.n);
    text[a.n] = ' ';
    memcpy(text + a.n + 1, b.text, b.n);
    t->granule = pair->granule;
    struct rw_word *w = add_word(t, (struct rw_str){text, a.n + 1 + b.n});
    if (w) {
        w->records = pair->records;
        w->bytes = pair->bytes;
    }
}

/* ---- sorting ---- */

static int by_text(const void *a, const void *b)
{
    const struct rw_word *x = a, *y = b;
    if (x->key != y->key)
        return x->key < y->key ? -1 : 1;
    return rw_text_compare((struct rw_str){x->text, x->n}, (struct rw_str){y->text, y->n});
}

static void sort_words(struct rw_terms *t)
{
    struct rw_postings *list = &t->classes[RW_CLASS_WORD];
    uint32_t *position_of = t->slots; /* the table is not needed any more */
    qsort(t->words, t->n_words, sizeof(*t->words), by_text);
    for (uint32_t i = 0; i < t->n_words; i++)
        position_of[t->words[i].id] = i;
    for (size_t i = 0; i < list->n; i++)
        list->at[i].term = position_of[list->at[i].term];
}

static void sort_by_insertion(const struct rw_terms *t, struct rw_posting *list, size_t n)
{
    for (size_t i = 1; i < n; i++) {
        const struct rw_posting moved = list[i];
        size_t at = i;
        rw_terms_step(t, i);
        for (; at > 0 && list[at - 1].term > moved.term; at--)
            list[at] = list[at - 1];
        list[at] = moved;
    }
}

enum { RADIX_BITS_MAX = 10, INSERTION_MAX = 24 };

/* By the highest bits in which terms differ, then each large bucket; small buckets are left to one
 * pass of insertion. Stable, so that a term's granules stay ascending. */
static void sort_roughly(const struct rw_terms *t, struct rw_posting *list, size_t n,
                         struct rw_posting *spare)
{
    uint64_t differing = 0;
    for (size_t i = 1; i < n; i++)
        differing |= list[i].term ^ list[0].term;
    if (!differing)
        return;
    const unsigned bits = n >> (RADIX_BITS_MAX - 1) ? RADIX_BITS_MAX : rw_bits_width(n) + 1;
    const unsigned shift = rw_bits_width(differing >> bits), last = (1u << bits) - 1;
    uint32_t next[1 << RADIX_BITS_MAX], largest = 0;
    memset(next, 0, sizeof(*next) << bits);
    for (size_t i = 0; i < n; i++)
        next[list[i].term >> shift & last]++;
    for (uint32_t i = 0, sum = 0; i <= last; i++) {
        const uint32_t size = next[i];
        largest = size > largest ? size : largest;
        next[i] = sum;
        sum += size;
    }
    for (size_t i = 0; i < n; i++) {
        rw_terms_step(t, i);
        spare[next[list[i].term >> shift & last]++] = list[i];
    }
    memcpy(list, spare, n * sizeof(*list));
    for (size_t i = 0, from = 0; shift && largest > INSERTION_MAX && i <= last; from = next[i++])
        if (next[i] - from > INSERTION_MAX)
            sort_roughly(t, list + from, next[i] - from, spare);
}

static void remove_repeats(struct rw_postings *list)
{
    size_t n = list->n > 0;
    for (size_t i = 1; i < list->n; i++)
        if (memcmp(&list->at[i], &list->at[n - 1], sizeof(*list->at)) != 0)
            list->at[n++] = list->at[i];
    list->n = n;
}

int rw_terms_sort(struct rw_terms *t)
{
    size_t longest = 1;
    for (size_t i = 0; i < RW_PAIRS; i++)
        if (t->pairs[i].records >= FREQUENT_PAIR_RECORDS)
            add_pair(t, &t->pairs[i]);
    trim_lists(t);
    for (size_t i = 0; i < RW_TERM_CLASSES; i++)
        longest = t->classes[i].n > longest ? t->classes[i].n : longest;
    struct rw_posting *spare = t->failed ? NULL : rw_alloc_array(longest, sizeof(*spare));
    if (!spare)
        return RW_E_NOMEM;
    sort_words(t);
    for (unsigned i = 0; i < RW_TERM_CLASSES; i++) {
        struct rw_postings *list = &t->classes[i];
        t->precisions[i] = (uint8_t)rw_terms_reduce(t, i);
        if (t->precisions[i] == RW_ROUNDED)
            remove_repeats(list);
        sort_roughly(t, list->at, list->n, spare);
        sort_by_insertion(t, list->at, list->n);
        remove_repeats(list);
    }
    rw_free(spare);
    return RW_OK;
}
