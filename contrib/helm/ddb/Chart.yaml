apiVersion: v2
name: ddb
description: A database with DynamoDB's API and three replicas of every table.  See ddb-containers(7).
type: application
version: 1.0.0
