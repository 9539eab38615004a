/* A line that a route has sent to another topic has this label. Its value is the topic that the
 * sender named. */
#pragma once

#define RW_LINE_ROUTED_LABEL "rollway_from"
