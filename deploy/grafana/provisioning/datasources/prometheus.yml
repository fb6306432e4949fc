# Leave this file out if Grafana already has your Prometheus: the dashboard lets you choose the data source.
apiVersion: 1
datasources:
  - name: Prometheus
    type: prometheus
    access: proxy
    url: http://localhost:9090
    jsonData:
      timeInterval: 15s # the scrape interval
