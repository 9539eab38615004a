apiVersion: v2
name: rollway
description: A distributed commit log that speaks Kafka's protocol
version: 0.6.0
appVersion: 0.6.0
