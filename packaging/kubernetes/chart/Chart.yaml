apiVersion: v2
name: matriarch
description: A PostgreSQL cluster with automatic failover and a built-in store
version: 0.5.0
kubeVersion: ">=1.25.0-0"
