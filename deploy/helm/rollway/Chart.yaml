apiVersion: v2
name: rollway
description: A distributed commit log that speaks Kafka's protocol
version: 0.7.0
appVersion: 0.7.0
