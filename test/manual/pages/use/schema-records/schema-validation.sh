# shellcheck shell=bash
broker
run payments
