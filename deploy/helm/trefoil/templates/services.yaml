apiVersion: v1
kind: Service
metadata:
  name: {{ include "trefoil.name" . }}-headless
  labels:
    {{- include "trefoil.labels" . | nindent 4 }}
    app.kubernetes.io/component: node
spec:
  clusterIP: None
  # Nodes must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "trefoil.labels" . | nindent 4 }}
    app.kubernetes.io/component: node
  ports:
    - {name: redis, port: 6379}
    - {name: http, port: 18180}
    - {name: rpc, port: 18182}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "trefoil.name" . }}
  labels: {{- include "trefoil.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "trefoil.labels" . | nindent 4 }}
    app.kubernetes.io/component: node
  ports:
    - {name: redis, port: 6379}
    - {name: influx, port: 8086}
    {{- if not (include "trefoil.sharded" .) }}
    - {name: sentinel, port: 26379}
    {{- end }}
    - {name: http, port: 18180}
