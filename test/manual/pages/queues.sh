# shellcheck shell=bash
broker
before share-consumer
rest_is_long
install_kafka
start share-consumer
shows ^later
same $'now\nlater' "$(printed | grep -x 'now\|later')"
