/* The values of `erasure`, Rollway's own field of DeleteTopics. */
#pragma once

enum rw_erasure {
    RW_ERASE_LATER, /* the topics go to the trash, as far as their settings say so */
    RW_ERASE_NOW,   /* they do not */
    /* The request names topics that are in the trash, by id. One that was undeleted meanwhile is
     * unknown, and stays. */
    RW_ERASE_TRASHED
};
