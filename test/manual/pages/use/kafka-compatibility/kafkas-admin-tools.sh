# shellcheck shell=bash
rest_is_long
install_kafka
broker
run --describe
shows 'root=INFO'
