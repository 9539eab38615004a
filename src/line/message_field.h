/* Ingestion stores _msg_field as metadata whose key is this prefix and the names, with commas
 * between. The value is empty, so that no word search matches it and older releases ignore it. */
#pragma once

#define RW_LINE_MESSAGE_FIELD "_msg_field:"
