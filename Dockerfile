# syntax=docker/dockerfile:1
# The operator image for those who have a container engine; "make image" makes the same one without.
#
#   docker buildx build --platform linux/amd64,linux/arm64 --build-arg VERSION=TAG -t REGISTRY/etcd-operator:TAG --push .
FROM --platform=$BUILDPLATFORM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY api api
COPY cmd cmd
COPY internal internal
ARG TARGETOS TARGETARCH
ARG VERSION=dev
RUN CGO_ENABLED=0 GOOS=$TARGETOS GOARCH=$TARGETARCH go build -trimpath \
    -tags grpcnotrace,kustomize_disable_go_plugin_support,disable_grpc_modules \
    -ldflags "-s -w -X github.com/cozystack/etcd-operator/internal/version.version=$VERSION" \
    -o /out/ ./cmd/etcd-operator ./cmd/etcd-launcher
# Deployments of version 0.5 run the operator under this name.
RUN ln -s etcd-operator /out/manager

FROM scratch
COPY --from=build /out /
USER 65532:65532
ENTRYPOINT ["/etcd-operator"]
