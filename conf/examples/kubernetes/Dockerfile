# From the top of the source: docker build -t witan:0.7.0 -f conf/examples/kubernetes/Dockerfile .
FROM debian:12 AS build
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/bin/
COPY . /source
RUN apt-get update && \
    apt-get install -y --no-install-recommends ca-certificates make && \
    /source/conf/install-gcc /opt/gcc-16 && \
    PATH=/opt/gcc-16/bin:$PATH make -C /source deb

FROM debian:12-slim
COPY --from=build /source/build/witan_*.deb /tmp/
RUN apt-get update && \
    apt-get install -y --no-install-recommends /tmp/witan_*.deb && \
    rm -rf /tmp/witan_*.deb /var/lib/apt/lists/*
ENTRYPOINT ["witan"]
