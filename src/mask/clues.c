/*
 * The pattern is walked from one of its items to its end, with the set of offsets at which the next
 * item may stand. Each character adds its bytes to the sets at those offsets:
 *
 *     \d{4}-?\d{4}     offsets 0 to 3: digits; 4: a digit or "-"; 5 to 7: digits
 *
 * Every item is tried as the first, and the rarest result is taken. A set may have too many bytes
 * and never too few; syntax that is not known here gives no clue, which only costs time.
 */
#include "mask/clues.h"

#include <math.h>
#include "base/text.h"

enum { STEPS_MAX = 200000, DEPTH_MAX = 32, UNBOUNDED = 1 << 20, FIRST_ITEMS_MAX = 48 };

#define BEYOND (UINT32_C(1) << RW_CLUE_BYTES_MAX) /* stands for all larger offsets too */

struct walk {
    const char *at, *end;
    struct rw_clue clue;
    struct rw_byte_set passed; /* at any offset */
    bool ignores_case, is_unknown;
    int steps, depth;
};

/* Of one character: ASCII is listed, and all others go together. */
struct character {
    struct rw_byte_set ascii;
    bool has_others;
};

static bool take_text(struct walk *w, const char *text)
{
    struct rw_str rest = {w->at, (int32_t)(w->end - w->at)};
    const bool found = rw_text_skip(&rest, text);
    w->at = rest.p;
    return found;
}

static bool is_at(const struct walk *w, const char *set)
{
    return w->at < w->end && rw_text_is_among(*w->at, set);
}

static void give_up(struct walk *w)
{
    w->is_unknown = true;
    w->at = w->end;
}

/* ---- characters ---- */

static void add_range(struct character *c, int low, int high)
{
    for (int byte = low; byte <= high && byte < 0x80; byte++)
        rw_byte_set_add(&c->ascii, (uint8_t)byte);
    c->has_others |= high >= 0x80;
}

static void invert(struct character *c)
{
    *c = (struct character){{{~c->ascii.bits[0], ~c->ascii.bits[1]}}, .has_others = true};
}

static void add_kind(struct character *to, char letter)
{
    struct character c = {0};
    const char kind = rw_text_lower(letter);
    add_range(&c, kind == 's' ? '\t' : '0', kind == 's' ? '\r' : '9');
    if (kind == 's')
        add_range(&c, ' ', ' ');
    if (kind == 'w') {
        add_range(&c, 'a', 'z');
        add_range(&c, 'A', 'Z');
        add_range(&c, '_', '_');
    }
    if (kind != letter)
        invert(&c);
    to->ascii.bits[0] |= c.ascii.bits[0];
    to->ascii.bits[1] |= c.ascii.bits[1];
    to->has_others |= c.has_others;
}

/* Returns its code, 0x80 for any beyond ASCII; -1: it was a kind such as \d, and has been added. */
static int read_character(struct walk *w, struct character *c)
{
    const bool is_escape = take_text(w, "\\");
    const uint8_t first = w->at < w->end ? (uint8_t)*w->at++ : 0;
    while (first >= 0x80 && w->at < w->end && (*w->at & 0xc0) == 0x80)
        w->at++;
    if (!is_escape || !(rw_text_is_letter((char)first) || rw_text_is_digit((char)first)))
        return first < 0x80 ? first : 0x80;
    if (rw_text_is_among((char)first, "nrt"))
        return first == 'n' ? '\n' : first == 'r' ? '\r' : '\t';
    if (rw_text_is_among((char)first, "dDsSwW"))
        add_kind(c, (char)first);
    else
        give_up(w);
    return -1;
}

static void read_class(struct walk *w, struct character *c)
{
    const bool is_inverted = take_text(w, "^");
    for (bool is_first = true; w->at < w->end && (is_first || !take_text(w, "]"));
         is_first = false) {
        if (take_text(w, "[:") || take_text(w, "[.") || take_text(w, "[="))
            give_up(w);
        const int low = read_character(w, c);
        const bool is_range =
            low >= 0 && w->end - w->at > 1 && w->at[1] != ']' && take_text(w, "-");
        if (low >= 0)
            add_range(c, low, is_range ? read_character(w, c) : low);
    }
    if (is_inverted)
        invert(c);
}

static uint32_t advanced(uint32_t offsets)
{
    return ((offsets << 1) | (offsets & BEYOND)) & (2 * BEYOND - 1);
}

static void add_bytes(struct walk *w, uint32_t offsets, struct rw_byte_set bytes)
{
    for (int i = 0; i < 4; i++)
        w->passed.bits[i] |= bytes.bits[i];
    for (offsets &= BEYOND - 1; offsets; offsets &= offsets - 1)
        for (int i = 0; i < 4; i++)
            w->clue.sets[__builtin_ctz(offsets)].bits[i] |= bytes.bits[i];
}

static uint32_t walk_character(struct walk *w, uint32_t offsets)
{
    const uint64_t capitals = UINT64_C(0x7fffffe);
    const struct rw_byte_set high = {{0, 0, UINT64_MAX, UINT64_MAX}};
    struct character c = {0};
    if (take_text(w, "[")) {
        read_class(w, &c);
    } else if (take_text(w, ".")) {
        invert(&c);
    } else {
        const int code = read_character(w, &c);
        if (code >= 0)
            add_range(&c, code, code);
    }
    uint64_t *letters = &c.ascii.bits[1];
    if (w->ignores_case)
        *letters |= (*letters & capitals) << 32 | (*letters >> 32 & capitals);
    add_bytes(w, offsets, c.ascii);
    uint32_t behind = c.ascii.bits[0] || c.ascii.bits[1] ? advanced(offsets) : 0;
    for (int length = 1; c.has_others && length <= 4; length++) {
        add_bytes(w, offsets, high);
        offsets = advanced(offsets);
        behind |= offsets; /* a single byte too: Latin-1 is read as well */
    }
    return behind;
}

/* ---- items ---- */

static uint32_t walk_sequence(struct walk *w, uint32_t offsets);

static uint32_t walk_alternatives(struct walk *w, uint32_t offsets)
{
    uint32_t behind = 0;
    if (++w->depth > DEPTH_MAX)
        give_up(w);
    do
        behind |= walk_sequence(w, offsets);
    while (take_text(w, "|"));
    w->depth--;
    if (!take_text(w, ")"))
        give_up(w);
    return behind;
}

/* What a clue's first item looks back at stands right before the match. */
static uint32_t walk_group(struct walk *w, uint32_t offsets, bool is_first)
{
    if (!take_text(w, "?") || take_text(w, ">") || (is_first && take_text(w, "<=")))
        return walk_alternatives(w, offsets);
    if (take_text(w, "=") || take_text(w, "!") || take_text(w, "<=") || take_text(w, "<!")) {
        (void)walk_alternatives(w, 0);
        return offsets;
    }
    if (take_text(w, "<") || take_text(w, "P<")) {
        while (w->at < w->end && *w->at++ != '>')
            continue;
        return walk_alternatives(w, offsets);
    }
    for (; is_at(w, "ims-"); w->at++)
        w->ignores_case |= *w->at == 'i'; /* from here on, whatever turns it off */
    if (take_text(w, ":"))
        return walk_alternatives(w, offsets);
    if (!take_text(w, ")"))
        give_up(w);
    return offsets;
}

static uint32_t walk_atom(struct walk *w, uint32_t offsets, bool is_first)
{
    if (++w->steps > STEPS_MAX || is_at(w, "*+?{")) {
        give_up(w);
        return offsets;
    }
    if (take_text(w, "("))
        return walk_group(w, offsets, is_first);
    if (take_text(w, "^") || take_text(w, "$") || take_text(w, "\\b") || take_text(w, "\\B") ||
        take_text(w, "\\K") || take_text(w, "\\A") || take_text(w, "\\z") || take_text(w, "\\Z"))
        return offsets;
    return walk_character(w, offsets);
}

static int read_number(struct walk *w, int if_none)
{
    int n = is_at(w, "0123456789") ? 0 : if_none;
    for (; is_at(w, "0123456789"); w->at++)
        n = n < UNBOUNDED ? n * 10 + *w->at - '0' : n;
    return n;
}

static void read_repeat(struct walk *w, int *ret_least, int *ret_most)
{
    *ret_least = !is_at(w, "*?");
    *ret_most = is_at(w, "*+") ? UNBOUNDED : 1;
    if (take_text(w, "{")) {
        *ret_most = *ret_least = read_number(w, -1);
        if (take_text(w, ","))
            *ret_most = read_number(w, UNBOUNDED);
        if (*ret_least < 0 || !is_at(w, "}"))
            give_up(w);
    } else if (!is_at(w, "*+?")) {
        return;
    }
    w->at += w->at < w->end;
    w->at += is_at(w, "+?");
}

/* A clue's first item counts with its last repetitions only, as many as it must have. */
static uint32_t walk_item(struct walk *w, uint32_t offsets, bool is_first)
{
    const char *atom = w->at;
    int least, most;
    (void)walk_atom(w, 0, false);
    read_repeat(w, &least, &most);
    const char *next = w->at;
    most = is_first ? least : most;
    for (int i = 0; offsets && i < most && !w->is_unknown; i++) {
        const uint32_t before = offsets;
        w->at = atom;
        offsets = walk_atom(w, before, is_first && most == 1) | (i < least ? 0 : before);
        if (offsets == before)
            break;
    }
    w->at = w->is_unknown ? w->end : next;
    return offsets;
}

static uint32_t walk_sequence(struct walk *w, uint32_t offsets)
{
    while (w->at < w->end && !is_at(w, "|)"))
        offsets = walk_item(w, offsets, false);
    return offsets;
}

/* ---- the rarest clue ---- */

/* A guess at its share of the bytes of a log. */
static double frequency_of(int byte)
{
    if (byte >= 0x7f || byte < ' ')
        return 0.0002;
    if (rw_text_is_digit((char)byte) || rw_text_is_among((char)byte, " \":.-"))
        return 0.03;
    return byte >= 'a' && byte <= 'z' ? 0.015 : 0.002;
}

static double rarity_of(const struct rw_byte_set *s)
{
    double sum = 0.0001;
    for (int word = 0; word < 4; word++)
        for (uint64_t bits = s->bits[word]; bits; bits &= bits - 1)
            sum += frequency_of(64 * word + __builtin_ctzll(bits));
    return sum < 1 ? -log2(sum) : 0;
}

/* Cuts off an end that says next to nothing, and chooses the window. Returns the clue's worth. */
static double finish_clue(struct rw_clue *c, uint32_t offsets)
{
    double rarities[RW_CLUE_BYTES_MAX], all = 0, in_window = 0, best = 0;
    c->n = offsets ? __builtin_ctz(offsets) : 0;
    for (int i = 0; i < c->n; i++)
        rarities[i] = rarity_of(&c->sets[i]);
    while (c->n > 0 && rarities[c->n - 1] < 0.2)
        c->n--;
    for (int i = 0; i < c->n; i++) {
        all += rarities[i];
        in_window += rarities[i] - (i < RW_CLUE_WINDOW ? 0 : rarities[i - RW_CLUE_WINDOW]);
        if (in_window > best) {
            best = in_window;
            c->window = i < RW_CLUE_WINDOW ? 0 : i + 1 - RW_CLUE_WINDOW;
        }
    }
    return best + all;
}

/* Of the alternative at w->at, which is passed. */
static struct rw_clue find_rarest(struct walk *w)
{
    struct rw_clue best = {0};
    double best_worth = 0;
    for (int tried = 0; w->at < w->end && !is_at(w, "|") && !w->is_unknown; tried++) {
        struct walk trial = {w->at, w->end, .ignores_case = w->ignores_case};
        const uint32_t offsets =
            tried < FIRST_ITEMS_MAX ? walk_sequence(&trial, walk_item(&trial, 1, true)) : 0;
        const double worth = trial.is_unknown ? 0 : finish_clue(&trial.clue, offsets);
        (void)walk_item(w, 0, false);
        if (worth > best_worth) {
            best_worth = worth;
            best = trial.clue;
            best.lead = w->passed;
        }
    }
    return best;
}

bool rw_clues_of_pattern(struct rw_str pattern, uint64_t tag, struct rw_buf *clues)
{
    struct walk w = {pattern.p, .end = pattern.p + pattern.n};
    const size_t before = clues->n;
    do {
        struct rw_clue clue = find_rarest(&w);
        clue.tag = tag;
        rw_buf_add(clues, &clue, sizeof(clue));
        if (clue.n == 0)
            give_up(&w);
    } while (take_text(&w, "|"));
    clues->n = w.is_unknown ? before : clues->n;
    return !w.is_unknown;
}

struct rw_str rw_pattern_first_run(struct rw_str pattern)
{
    struct walk w = {pattern.p, .end = pattern.p + pattern.n};
    (void)take_text(&w, "(?i)");
    const char *from = w.at;
    if (!is_at(&w, "[.\\"))
        return RW_STR_NULL;
    (void)walk_character(&w, 0);
    return is_at(&w, "*+") ? (struct rw_str){from, (int32_t)(w.at - from)} : RW_STR_NULL;
}
