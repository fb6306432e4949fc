apiVersion: v2
name: trefoil
description: A Trefoil cluster for keys (Redis protocol), time series (InfluxDB 1.x) and assertions.
type: application
version: 0.6.0
appVersion: 0.6.0
