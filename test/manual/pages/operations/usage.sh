# shellcheck shell=bash
broker
echo sold | rollway produce shop.orders
