# shellcheck shell=bash
rest_is_long
# The first block compiles the library, here without optimisation to save time.
export CFLAGS=-O0
tar -C /source --exclude './build*' --exclude ./script --exclude ./.git --exclude node_modules -c . | tar -x
