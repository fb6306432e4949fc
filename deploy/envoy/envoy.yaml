# Three Trefoil nodes behind Envoy 1.32 or later. See docs/operating/load-balancers.md.
# Start the nodes with certs_dir, shutdown_delay_ms = 7000, and this machine in trusted_proxies.
# This file matches Envoy's API schema, but has not been run: try 'envoy --mode validate -c envoy.yaml' first.

static_resources:
  listeners:
    # The HTTP API and /ui. Bodies are streamed, so the nodes' own limits apply.
    - name: api
      address: { socket_address: { address: 0.0.0.0, port_value: 443 } }
      filter_chains:
        - transport_socket: &public_tls
            name: envoy.transport_sockets.tls
            typed_config:
              "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
              common_tls_context:
                alpn_protocols: [h2, http/1.1]
                tls_certificates:
                  - certificate_chain: { filename: /etc/trefoil/proxy/public.crt }
                    private_key: { filename: /etc/trefoil/proxy/public.key }
          filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: api
                use_remote_address: true # appends the client to X-Forwarded-For
                preserve_external_request_id: true
                max_request_headers_kb: 144 # holds the nodes' longest request line, 128 KiB
                request_headers_timeout: 10s
                stream_idle_timeout: 310s # more than query_timeout; both ports serve /query
                http_filters: &router
                  - name: envoy.filters.http.router
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
                route_config:
                  virtual_hosts:
                    - name: api
                      domains: ["*"]
                      routes:
                        # A feed never ends. Its since=N counts on one node, so a client returns to the same node.
                        - match: { safe_regex: { regex: "/v1/(feed|overview/feed)" } }
                          route:
                            cluster: api
                            timeout: 0s
                            idle_timeout: 60s # a node sends something at least every 15 s
                            hash_policy: [{ connection_properties: { source_ip: true } }]
                            retry_policy: &repeatable
                              retry_on: connect-failure,reset,retriable-status-codes
                              retriable_status_codes: [503]
                              num_retries: 2
                              host_selection_retry_max_attempts: 10
                              retry_host_predicate: &another_node
                                - name: envoy.retry_host_predicates.previous_hosts
                                  typed_config:
                                    "@type": type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate
                        # A claim is named by its content, so posting it twice stores it once.
                        - match: { safe_regex: { regex: "/v1/(assert|assertions|assertions:batch)" } }
                          route: { cluster: api, timeout: 310s, retry_policy: *repeatable }
                        - match: &reads { prefix: /, headers: [{ name: ":method", string_match: { exact: GET } }] }
                          route: { cluster: api, timeout: 310s, retry_policy: *repeatable }
                        - match: { prefix: / }
                          route:
                            cluster: api
                            timeout: 310s
                            retry_policy: &unsent
                              retry_on: connect-failure
                              num_retries: 2
                              host_selection_retry_max_attempts: 10
                              retry_host_predicate: *another_node

    # InfluxDB clients. A write is not repeated: points without a timestamp would be stored twice.
    - name: influx
      address: { socket_address: { address: 0.0.0.0, port_value: 8086 } }
      filter_chains:
        - transport_socket: *public_tls
          filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: influx
                use_remote_address: true
                preserve_external_request_id: true
                max_request_headers_kb: 144
                request_headers_timeout: 10s
                stream_idle_timeout: 310s
                http_filters: *router
                route_config:
                  virtual_hosts:
                    - name: influx
                      domains: ["*"]
                      routes:
                        - match: *reads
                          route: { cluster: influx, timeout: 310s, retry_policy: *repeatable }
                        - match: { prefix: / }
                          route: { cluster: influx, timeout: 310s, retry_policy: *unsent }

    # Redis clients without cluster support, to two gateways. TLS passes through. Delete this listener and the
    # cluster "gateways" if you have none.
    - name: redis
      address: { socket_address: { address: 0.0.0.0, port_value: 6379 } }
      filter_chains:
        - filters:
            - name: envoy.filters.network.tcp_proxy
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy
                stat_prefix: redis
                cluster: gateways
                max_connect_attempts: 2
                idle_timeout: 86400s # subscribers and blocking commands are silent for long

  clusters:
    - name: api
      connect_timeout: 3s
      lb_policy: MAGLEV # random for requests without a hash policy
      # Unready nodes get requests only while none is ready. They still serve the dashboard and what they can read.
      common_lb_config: &only_ready { healthy_panic_threshold: { value: 1 } }
      circuit_breakers: &limits
        thresholds: [{ max_connections: 8192, max_pending_requests: 8192, max_requests: 8192, max_retries: 1024 }]
      # The CA signs only this cluster's certificates.
      transport_socket: &node_tls
        name: envoy.transport_sockets.tls
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext
          common_tls_context:
            validation_context: { trusted_ca: { filename: /etc/trefoil/proxy/ca.crt } }
      # Idle connections must expire within the 2 s for which a stopping node drains them.
      typed_extension_protocol_options: &http1
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          common_http_protocol_options: { idle_timeout: 1s }
          explicit_http_config: { http_protocol_options: {} }
      # A 503 takes a node out at once; the threshold is for checks that get no answer.
      health_checks:
        - { interval: 5s, no_traffic_interval: 5s, timeout: 3s, unhealthy_threshold: 2, healthy_threshold: 1,
            http_health_check: { path: /readyz } }
      load_assignment:
        cluster_name: api
        endpoints:
          - lb_endpoints:
              - endpoint: { address: { socket_address: { address: 10.0.0.1, port_value: 18180 } } }
              - endpoint: { address: { socket_address: { address: 10.0.0.2, port_value: 18180 } } }
              - endpoint: { address: { socket_address: { address: 10.0.0.3, port_value: 18180 } } }

    - name: influx
      connect_timeout: 3s
      common_lb_config: *only_ready
      circuit_breakers: *limits
      transport_socket: *node_tls
      typed_extension_protocol_options: *http1
      health_checks:
        - { interval: 5s, no_traffic_interval: 5s, timeout: 3s, unhealthy_threshold: 2, healthy_threshold: 1,
            http_health_check: { path: /health } }
      load_assignment:
        cluster_name: influx
        endpoints:
          - lb_endpoints:
              - endpoint: { address: { socket_address: { address: 10.0.0.1, port_value: 8086 } } }
              - endpoint: { address: { socket_address: { address: 10.0.0.2, port_value: 8086 } } }
              - endpoint: { address: { socket_address: { address: 10.0.0.3, port_value: 8086 } } }

    - name: gateways
      connect_timeout: 3s
      lb_policy: LEAST_REQUEST
      common_lb_config: *only_ready
      circuit_breakers: *limits
      # Only the health check, on gateway_port, uses Envoy's own TLS.
      transport_socket_matches:
        - { name: check, match: { check: true }, transport_socket: *node_tls }
      health_checks:
        - { interval: 5s, no_traffic_interval: 5s, timeout: 3s, unhealthy_threshold: 2, healthy_threshold: 1,
            http_health_check: { path: /readyz }, transport_socket_match_criteria: { check: true } }
      load_assignment:
        cluster_name: gateways
        endpoints:
          - lb_endpoints:
              - endpoint:
                  address: { socket_address: { address: 10.0.0.21, port_value: 6379 } }
                  health_check_config: { port_value: 18181 }
              - endpoint:
                  address: { socket_address: { address: 10.0.0.22, port_value: 6379 } }
                  health_check_config: { port_value: 18181 }
