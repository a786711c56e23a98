# An image with lilyq for the jobs of a CI system:
#
#     docker build -t lilyq -f .packaging/Dockerfile .
#     docker run --rm -v "$PWD:/work" lilyq lilyq plan -o tree

FROM debian:12-slim AS build
RUN apt-get update && apt-get install -y --no-install-recommends make
COPY . /src
RUN make -C /src deb

FROM debian:12-slim
RUN --mount=from=build,source=/src/build/deb,target=/deb \
    apt-get update && \
    apt-get install -y --no-install-recommends /deb/lilyq_*.deb ca-certificates && \
    rm -rf /var/lib/apt/lists/* && \
    useradd --create-home --uid 1000 lilyq
# Kubernetes can check only a number for runAsNonRoot.
USER 1000
WORKDIR /work
CMD ["lilyq", "help"]
