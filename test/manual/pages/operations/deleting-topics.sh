# shellcheck shell=bash
broker
