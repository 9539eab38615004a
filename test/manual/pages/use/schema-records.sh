# shellcheck shell=bash
broker
run 'consume orders'
shows '{"amount":120}'
