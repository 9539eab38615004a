/*
 * Words and letter case in UTF-8. Pure.
 *
 * A word consists of ASCII digits, underscores, and the letters of scripts that have upper and
 * lower case. Other scripts (Chinese, Thai, Arabic) join words without blanks, so have no edges.
 * Folding never changes a character's length, so positions in folded text are those of the text.
 *
 * Index files depend on both rules: a change needs new layout numbers (index/stripe.c).
 */
#pragma once

#include "line/text.h"

/* A byte that is not UTF-8 is a character of its own, with a negative code. */
struct rw_character {
    int32_t code;
    int32_t from, n; /* its bytes in the text */
};

/* The character that byte i belongs to. */
struct rw_character rw_unicode_at(struct rw_str text, int32_t i);
bool rw_unicode_is_word(int32_t code);
/* The same code for a letter in either case. */
int32_t rw_unicode_fold(int32_t code);
/* For showing text: unlike folding, this may change the length of a character. */
int32_t rw_unicode_change_case(int32_t code, bool upper);
/* The bits of byte i that may differ when its character is written in another case. */
uint8_t rw_unicode_case_bits(struct rw_str text, int32_t i);
/* Of the 64 bytes from `at`, `high` has a bit for each outside ASCII. Folds their characters in
 * place, and returns the bits of those that belong to words. */
uint64_t rw_unicode_fold_words(char *text, int32_t n, int32_t at, uint64_t high);

static inline bool rw_text_is_word_at(struct rw_str text, int32_t i)
{
    return (uint8_t)text.p[i] < 0x80 ? rw_text_is_word(text.p[i])
                                     : rw_unicode_is_word(rw_unicode_at(text, i).code);
}

/* `at` is not in the middle of a word of the text. */
static inline bool rw_text_is_edge(struct rw_str text, const char *at)
{
    const int32_t i = (int32_t)(at - text.p);
    return i == 0 || i == text.n || !rw_text_is_word_at(text, i - 1) ||
           !rw_text_is_word_at(text, i);
}
