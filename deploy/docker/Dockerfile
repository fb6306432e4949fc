# From the root of a checkout: docker build -f deploy/docker/Dockerfile -t trefoil:local .

# Ubuntu's backports have the .NET 11 SDK, and Debian has none. The native executable is linked against the C library of
# this stage, so both stages have the same base and platform.
ARG BASE=ubuntu:26.04

FROM $BASE AS build
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        ca-certificates software-properties-common gcc libc6-dev libatomic1 \
    && add-apt-repository -y ppa:dotnet/backports \
    && apt-get install -y --no-install-recommends dotnet-sdk-11.0 dotnet-sdk-aot-11.0
COPY --from=node:26-slim /usr/local /usr/local
WORKDIR /src
COPY . .
ARG TARGETARCH
RUN ./build.sh dist "linux-$(echo "$TARGETARCH" | sed s/amd64/x64/)" \
    && mkdir /opt/trefoil \
    && tar -xzf artifacts/dist/*.tar.gz -C /opt/trefoil --strip-components 1

FROM $BASE
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        ca-certificates openssl libstdc++6 tzdata tzdata-legacy \
    && rm -rf /var/lib/apt/lists/* \
    && groupadd --gid 10001 trefoil \
    && useradd --uid 10001 --gid 10001 --home-dir /var/lib/trefoil --shell /usr/sbin/nologin trefoil \
    && install -d -o trefoil -g trefoil /var/lib/trefoil \
    && ln -s /opt/trefoil/trefoil /usr/local/bin/trefoil
COPY --from=build /opt/trefoil /opt/trefoil

USER 10001:10001
# The default data_dir is trefoil-data in the working directory. A variable for it would be refused by a gateway.
WORKDIR /var/lib/trefoil
VOLUME /var/lib/trefoil
ENV TREFOIL_BIND=0.0.0.0
EXPOSE 6379 16379 26379 8086 18180 18181 18182 18183 18183/udp

# It reads the container's TREFOIL_ variables, so set ports and certs_dir there and not as flags.
HEALTHCHECK --interval=10s --timeout=10s --start-period=2m CMD ["trefoil", "health"]
# No shell stands between SIGTERM and the node, which hands over its roles before it exits.
ENTRYPOINT ["trefoil"]
CMD ["start"]
