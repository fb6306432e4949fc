# Loads deploy/grafana/dashboards, copied to the path below. See docs/operating/monitoring.md.
apiVersion: 1
providers:
  - name: trefoil
    folder: Trefoil
    type: file
    options:
      path: /var/lib/grafana/dashboards/trefoil
