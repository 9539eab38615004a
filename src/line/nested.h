/* Fields of the line that a message is, or has in it. Pure. */
#pragma once

#include "line/record.h"

/* Adds them behind the fields of r, as r->inner. One that is not all JSON has those before the
 * mistake, a sentence its pairs. */
void rw_line_look_inside(struct rw_str message, struct rw_line_record *r);
