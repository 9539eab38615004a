# shellcheck shell=bash
run 'user set' <<<billing-secret
