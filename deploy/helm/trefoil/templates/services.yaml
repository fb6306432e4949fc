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
  # A service mesh routes only the TCP ports that are listed here.
  ports:
    - {name: redis, port: 6379}
    - {name: influx, port: 8086}
    - {name: http, port: 18180}
    - {name: rpc, port: 18182}
    - {name: tcp-swim, port: 18183}
    {{- /* Shards can be added without Helm, so all 15 default member ports are listed. Sentinel's are among them. */}}
    {{- $defaults := prepend (untilStep 26379 27680 100) 16379 | toStrings }}
    {{- $own := regexFindAll "[0-9]+" (toString .Values.settings.member_ports) -1 }}
    {{- range concat $defaults $own | uniq }}
    - {name: tcp-{{ . }}, port: {{ . }}}
    {{- end }}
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
