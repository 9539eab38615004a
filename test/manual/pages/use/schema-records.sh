# shellcheck shell=bash
broker
run order.avsc
shows '{"amount":120}'
