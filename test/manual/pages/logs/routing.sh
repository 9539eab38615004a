# shellcheck shell=bash
# The page needs nothing but what it starts.
