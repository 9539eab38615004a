# shellcheck shell=bash
broker
began=$SECONDS
before share-consumer
rest_is_long
install_kafka
start share-consumer
# On a busy machine the consumer may start after the delay, and then gets both at once.
shows ^now
shows ^later
((SECONDS - began >= 59)) || fail "the delayed record came early"
