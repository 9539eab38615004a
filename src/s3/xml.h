/* Elements and their text. Attributes are skipped; DTDs and CDATA, which no store writes, are
 * errors. Allocates nothing, and works on views into the document. */
#pragma once

#include "base/code.h"
#include "base/slice.h"

struct rw_xml_element {
    struct rw_str name, inside;
};

/* Takes the next element off *rest, when all the tags in it match. RW_E_NOT_FOUND: only blanks are
 * left. RW_E_CORRUPT. */
RW_MUST int rw_xml_next(struct rw_str *rest, struct rw_xml_element *ret_element);
/* The inside of the first element of that name in `inside`; null when there is none. */
struct rw_str rw_xml_child(struct rw_str inside, const char *name);
/* What the text says, with a NUL, in text.n + 1 bytes at most. False: it is null, or no text. */
bool rw_xml_decode(struct rw_str text, char *out);
