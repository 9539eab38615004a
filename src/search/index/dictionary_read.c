/* A whole token or a prefix is a range of keys, and reads one block or a few. A part of a token
 * reads all blocks of the classes that can hold it, which is still far less than the log. */
#include "base/crc32c.h"
#include "search/index/dictionary.h"
#include "search/index/precision.h"
#include "search/pack.h"

enum { BLOCKS_PER_READ = 32, FEW_WORDS_BYTES = 32 << 10 };

struct places {
    uint16_t by_byte[8][256];
};

/* The terms of one class whose keys lie in [low, high]. */
struct wanted {
    unsigned class;
    uint64_t low, high;
    struct rw_needle word;
    /* Numbers must also have the digits under the mask in one of these places, if there are any. */
    uint64_t digits[RW_NUMBER_DIGITS_MAX], masks[RW_NUMBER_DIGITS_MAX];
    unsigned places;
    const struct places *table; /* made of them */
};

/* found may be NULL, to skip them. False: they are damaged. */
static inline __attribute__((always_inline)) bool read_granules(struct rw_bits_in *in,
                                                                uint32_t granules,
                                                                struct rw_granule_set *found)
{
    const uint64_t bits = rw_bits_peek(in);
    if (bits >> 63) { /* the code of a single one */
        const unsigned width = rw_bits_width(granules - 1);
        in->at += 1 + width;
        if (found)
            rw_granule_set_add(found, (bits >> (63 - width)) - (1u << width));
        return in->at <= in->end;
    }
    const uint64_t more = rw_bits_get_code(in, 0);
    if (more >= granules - 1) {
        if (found)
            rw_granule_set_fill(found);
        return in->at <= in->end;
    }
    const unsigned k = rw_postings_parameter((uint32_t)more + 1, granules);
    for (uint64_t i = 0, granule = 0; i <= more; i++, granule++) {
        granule += rw_bits_get_code(in, k);
        if (granule >= granules || in->at > in->end)
            return false;
        if (found)
            rw_granule_set_add(found, granule);
    }
    return true;
}

/* All places are tested at once: for each byte of a number and each of its values, a table has a
 * bit for the places that agree with it. */
static void tabulate_places(const struct wanted *w, struct places *table)
{
    memset(table, 0, sizeof(*table));
    for (unsigned byte = 0; byte < 8; byte++)
        for (unsigned i = 0; i < w->places; i++) {
            const uint8_t mask = (uint8_t)(w->masks[i] >> 8 * byte);
            const uint8_t digits = (uint8_t)(w->digits[i] >> 8 * byte);
            const uint16_t bit = (uint16_t)(1u << i);
            for (unsigned v = 0; v < 256; v++)
                table->by_byte[byte][v] |= ((uint8_t)v & mask) == digits ? bit : 0;
        }
}

static inline unsigned places_of_half(const uint16_t by_byte[4][256], uint32_t half)
{
    return by_byte[0][half & 255] & by_byte[1][half >> 8 & 255] & by_byte[2][half >> 16 & 255] &
           by_byte[3][half >> 24];
}

static inline bool has_digits(const struct places *table, uint64_t number)
{
    const unsigned places = places_of_half(table->by_byte, (uint32_t)number);
    return places && places & places_of_half(table->by_byte + 4, (uint32_t)(number >> 32));
}

static bool search_numbers(struct rw_term_lookup *l, const struct wanted *w, uint64_t number,
                           struct rw_slice block)
{
    const uint32_t granules = l->stripe->header.granules;
    const unsigned k = block.p[2];
    struct rw_bits_in in = {block.p, 3 * 8, block.n * 8};
    for (unsigned left = rw_load_be16(block.p); left > 0 && number <= w->high; left--) {
        const bool is_wanted = w->table ? has_digits(w->table, number) : number >= w->low;
        if (!read_granules(&in, granules, is_wanted ? &l->found : NULL))
            return false;
        number += rw_bits_get_code(&in, k) + 1;
    }
    return true;
}

static bool is_wanted_word(const struct rw_term_lookup *l, const struct rw_needle *needle,
                           struct rw_str word)
{
    const int32_t extra = word.n - needle->text.n;
    if (extra < 0 || (extra > 0 && !l->open_left && !l->open_right))
        return false;
    if (l->open_left && l->open_right)
        return rw_needle_find(needle, word.p, word.p + word.n);
    return rw_needle_is_at(needle, word.p + (l->open_left ? extra : 0));
}

static bool search_words(struct rw_term_lookup *l, const struct wanted *w, struct rw_slice block)
{
    char text[RW_WORD_BYTES_MAX] = {0};
    for (struct rw_unpack in = rw_unpack(block); in.n > 0;) {
        const uint64_t head = rw_unpack_number(&in), shared = head / 2;
        const struct rw_str rest = rw_unpack_text(&in);
        const uint64_t records = head % 2 ? rw_unpack_number(&in) : 0;
        const uint64_t bytes = head % 2 ? rw_unpack_number(&in) : 0;
        const struct rw_str granules = rw_unpack_text(&in);
        if (in.failed || shared + (size_t)rest.n > sizeof(text))
            return false;
        memcpy(text + shared, rest.p, (size_t)rest.n);
        if (!is_wanted_word(l, &w->word, rw_text_between(text, text + shared + rest.n)))
            continue;
        struct rw_bits_in bits = {(const uint8_t *)granules.p, 0, (size_t)granules.n * 8};
        if (!read_granules(&bits, l->stripe->header.granules, &l->found))
            return false;
        if (!l->open_left && !l->open_right) {
            l->records = records;
            l->bytes = bytes;
            break;
        }
    }
    return true;
}

/* ---- the directory ---- */

static const uint8_t *entry_of(struct rw_slice directory, size_t block)
{
    return directory.p + RW_DIRECTORY_ENTRIES_AT + block * RW_DIRECTORY_ENTRY_SIZE;
}

static size_t start_of(struct rw_slice directory, size_t block)
{
    return block ? rw_load_be32(entry_of(directory, block - 1) + 8) : 0;
}

/* The first of the blocks [from, to) whose first key is above `key`. */
static size_t first_above(struct rw_slice directory, size_t from, size_t to, uint64_t key)
{
    while (from < to) {
        const size_t middle = from + (to - from) / 2;
        if (rw_load_be64(entry_of(directory, middle)) > key)
            to = middle;
        else
            from = middle + 1;
    }
    return from;
}

static void search_blocks(struct rw_term_lookup *l, const struct wanted *w,
                          struct rw_slice directory, size_t from, size_t to)
{
    struct rw_stripe *s = l->stripe;
    const size_t base = start_of(directory, from), limit = start_of(directory, to);
    if (!rw_stripe_check(s, base < limit && limit <= s->header.sizes[RW_SECTION_BLOCKS]))
        return;
    rw_buf_clear(l->scratch);
    uint8_t *bytes = rw_buf_extend(l->scratch, limit - base + RW_BITS_PADDING);
    if (!bytes) {
        s->code = RW_E_NOMEM;
        return;
    }
    memset(bytes + (limit - base), 0, RW_BITS_PADDING);
    rw_stripe_read_blocks(s, base, bytes, limit - base);
    for (size_t i = from; i < to; i++) {
        const size_t start = start_of(directory, i), end = start_of(directory, i + 1);
        if (!rw_stripe_check(s, start < end && end <= limit))
            return;
        const struct rw_slice block = rw_slice(bytes + (start - base), end - start);
        const uint8_t *entry = entry_of(directory, i);
        if (rw_stripe_check(s, rw_crc32c(0, block.p, block.n) == rw_load_be32(entry + 12)))
            rw_stripe_check(s, w->class == RW_CLASS_WORD
                                   ? search_words(l, w, block)
                                   : search_numbers(l, w, rw_load_be64(entry), block));
    }
}

static void reduce_wanted(struct wanted *w, enum rw_precision precision)
{
    w->low = rw_number_reduce(w->low, precision);
    w->high = rw_number_reduce(w->high, precision);
    for (unsigned i = 0; i < w->places; i++) {
        w->digits[i] = rw_number_reduce(w->digits[i], precision);
        w->masks[i] = rw_number_reduce(w->masks[i], precision);
    }
}

/* Of a cold stripe, each read that misses is a round trip. A part of a number is looked for in all
 * classes, and the next word of a phrase among the same few blocks. */
static struct rw_terms_range near_blocks(const struct rw_term_lookup *l, unsigned class,
                                         size_t terms_size, struct rw_terms_range of_class,
                                         struct rw_terms_range of_keys)
{
    if (l->open_left && rw_token_class(l->token) != RW_CLASS_WORD)
        return (struct rw_terms_range){0, terms_size};
    return class == RW_CLASS_WORD && of_class.to - of_class.from <= FEW_WORDS_BYTES ? of_class
                                                                                    : of_keys;
}

static void search_class(struct rw_term_lookup *l, struct wanted w)
{
    const struct rw_slice directory = rw_stripe_section(l->stripe, RW_SECTION_DIRECTORY);
    if (!rw_stripe_check(l->stripe, directory.n >= RW_DIRECTORY_ENTRIES_AT))
        return;
    const struct rw_term_gaps *gaps = (const void *)directory.p;
    rw_granule_set_unite(&l->found, &gaps->any);
    if (l->open_left)
        rw_granule_set_unite(&l->found, w.class == RW_CLASS_WORD           ? &gaps->cut_words
                                        : l->token.n >= RW_TRACE_ID_DIGITS ? &gaps->longer_than_ids
                                                                           : &gaps->long_numbers);

    const uint8_t *range = directory.p + RW_DIRECTORY_CLASSES_AT + 4 * w.class;
    size_t from = rw_load_be32(range), to = rw_load_be32(range + 4);
    const size_t blocks = (directory.n - RW_DIRECTORY_ENTRIES_AT) / RW_DIRECTORY_ENTRY_SIZE;
    if (!rw_stripe_check(l->stripe, from <= to && to <= blocks))
        return;
    const struct rw_terms_range of_class = {start_of(directory, from), start_of(directory, to)};
    reduce_wanted(&w, directory.p[RW_DIRECTORY_PRECISIONS_AT + w.class]);
    to = first_above(directory, from, to, w.high);
    if (w.low > 0)
        from = first_above(directory, from + 1, to, w.low - 1) - 1;
    if (from < to)
        l->stripe->near = near_blocks(
            l, w.class, start_of(directory, blocks), of_class,
            (struct rw_terms_range){start_of(directory, from), start_of(directory, to)});
    struct places table;
    if (w.places && from < to) {
        tabulate_places(&w, &table);
        w.table = &table;
    }
    for (; from < to; from += BLOCKS_PER_READ)
        search_blocks(l, &w, directory, from,
                      to - from > BLOCKS_PER_READ ? from + BLOCKS_PER_READ : to);
}

/* ---- what is looked for ---- */

static uint64_t low_bits(unsigned n)
{
    return n < 64 ? (UINT64_C(1) << n) - 1 : UINT64_MAX;
}

static void find_word(struct rw_term_lookup *l)
{
    struct rw_str word = {l->token.p,
                          l->token.n < RW_WORD_BYTES_MAX ? l->token.n : RW_WORD_BYTES_MAX};
    struct wanted w = {RW_CLASS_WORD, .high = UINT64_MAX, .word = rw_needle(word, false)};
    if (!l->open_left) {
        w.low = rw_token_key(word);
        w.high = w.low | (l->open_right && word.n < 8 ? low_bits(64 - 8 * (unsigned)word.n) : 0);
    }
    search_class(l, w);
}

static void find_number(struct rw_term_lookup *l, unsigned class)
{
    const unsigned digits = rw_class_digits((unsigned)l->token.n);
    const unsigned extra = rw_class_digits(class) - digits;
    const uint64_t number = rw_token_number(l->token);
    struct wanted w = {class, .high = UINT64_MAX};
    if (l->open_left && extra > 0 && class != RW_CLASS_LONG_NUMBER) {
        for (; w.places < (l->open_right ? extra + 1 : 1); w.places++) {
            w.digits[w.places] = number << 4 * w.places;
            w.masks[w.places] = low_bits(4 * digits) << 4 * w.places;
        }
    } else {
        w.low = number << 4 * extra;
        w.high = w.low | low_bits(4 * extra);
    }
    search_class(l, w);
}

void rw_dictionary_find(struct rw_term_lookup *l)
{
    const unsigned class = rw_token_class(l->token);
    const bool open = l->open_left || l->open_right;
    if (open ? l->token.n < 3 : !rw_token_is_indexed(l->token)) {
        rw_granule_set_fill(&l->found);
        return;
    }
    if (open || class == RW_CLASS_WORD)
        find_word(l);
    for (unsigned c = class; c != RW_CLASS_WORD && c <= (open ? RW_CLASS_LONG_NUMBER : class); c++)
        find_number(l, c);
}

void rw_dictionary_find_address(struct rw_term_lookup *l, uint64_t address)
{
    search_class(l, (struct wanted){RW_CLASS_ADDRESS, .low = address, .high = address});
}
