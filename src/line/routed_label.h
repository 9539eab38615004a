#pragma once

/* On a line that a route has sent to another topic. Its value is the topic that the sender named.
 */
#define RW_LINE_ROUTED_LABEL "rollway_from"
