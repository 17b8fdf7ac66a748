# "make help" lists the targets.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

# Programs, tests and lint use the same build flags, because each difference makes Go compile the Kubernetes packages again, which takes
# minutes. The testbed (a local Kubernetes for tests) uses the same tags, and "make align-modules" gives it the same module versions.
# The last tag leaves the unused half of Google's storage library out.
TAGS := grpcnotrace,kustomize_disable_go_plugin_support,disable_grpc_modules
export CGO_ENABLED := 0
export GOFLAGS := $(strip $(GOFLAGS) -trimpath -tags=$(TAGS))

BUILD := go build -ldflags "-s -w"
TOOLS := bin/tools
TESTBED := .testbed/bin/testbed
GOTESTSUM := $(TOOLS)/gotestsum
# The duration of each test is written to .testbed/logs/tests/. Tests allocate much and keep little, so GOGC=400 saves a third of the
# simulation's time.
TEST = GOGC=400 $(GOTESTSUM) --format $(or $(FORMAT),pkgname) --format-hide-empty-pkg --hide-summary skipped \
	--post-run-command hack/require-tests.sh --jsonfile .testbed/logs/tests/$@.json --
# Full runs bypass Go's test cache, which does not notice variables that a package reads before its tests begin.
UNCACHED = $(if $(PLAN_FULL)$(INTERRUPT_ALL)$(SIMULATION_FULL)$(CONTRACT_FULL),-count=1)
UNIT_PACKAGES := ./api/... ./cmd/... ./internal/... ./test/backuplife ./test/e2e/... ./test/features ./test/robustness/...

# The operator image that "make image" builds and "make deploy" installs.
IMG ?= localhost/etcd-operator:dev
# The source tree that the image is built from.
TREE ?= .
# The programs in cmd/ that "make build" builds.
COMMANDS ?= ...
# More arguments for the chart, for example CHART_ARGS="--set replicas=1".
CHART_ARGS ?=
# More arguments for go test.
ARGS ?=
# The packages that "make test-unit" tests. By default, it tests all.
PACKAGES ?=
# A minor version of Kubernetes from conda-forge, for test-integration and test-kube.
KUBE ?=

comma := ,

# Go compiles in parallel by itself: two builds at once are slower than one after the other.
.NOTPARALLEL:

##@ Everyday

.PHONY: help
help: ## List the targets
	@awk 'BEGIN {FS = ":.*## "} /^##@ / {printf "\n%s\n", substr($$0, 5)} \
		/^[a-zA-Z0-9_.-]+:.*## / {printf "  %-18s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: quickstart
quickstart: ## Demonstrate the operator in the cluster of KUBECONFIG, else in kind, else in a local testbed
	@hack/quickstart.sh

.PHONY: install
install: ## Install or upgrade the operator in the cluster of kubectl's context: REGISTRY=registry.example/team, or KIND=name
	hack/install.sh

.PHONY: check
check: verify-generate lint lint-manifests test-unit test-simulation test-integration ## Run the checks and tests that need no Kubernetes cluster

.PHONY: test
test: ## Run everything that a change has to pass before it is merged, as CI does
	hack/test.sh

.PHONY: test-change
test-change: ## Run the suites that the changes since BASE (origin/main) need besides "make test"; DRY=1 only names them
	hack/suites.sh change

.PHONY: test-full
test-full: ## Run "make test" and every other suite; ONLY="heal nodes" runs only these suites
	$(if $(ONLY),,$(MAKE) --no-print-directory test)
	hack/suites.sh all

.PHONY: test-repeat
test-repeat: ## Repeat parts of "make test" to find tests that fail by chance; PARTS="contract e2e" MINUTES=60
	hack/repeat.sh

.PHONY: align-modules
align-modules: ## Give operator, generators and the testbed's Kubernetes the same versions of the modules that they share
	hack/align-modules.sh

.PHONY: generate
generate: $(TOOLS)/controller-gen $(TOOLS)/helm $(TOOLS)/chart-docs $(TOOLS)/crd-ref-docs ## Regenerate all generated files
	hack/generate.sh

##@ Build

.PHONY: build
build: ## Build the programs: bin/etcd-operator, etcd-launcher, kubectl-etcd and etcd-migrate
	$(BUILD) -o bin/ $(addprefix ./cmd/,$(COMMANDS))

.PHONY: plugin
plugin: ## Build only bin/kubectl-etcd, which does not need Linux
	$(BUILD) -o bin/ ./cmd/kubectl-etcd

MKDOCS ?= $(or $(shell type -P mkdocs),$(TOOLS)/mkdocs/bin/mkdocs)

.PHONY: docs
docs: $(MKDOCS) ## Build the manual as a site in bin/site, and fail on a dead link; needs MkDocs Material or micromamba
	$(MKDOCS) build --config-file hack/site/mkdocs.yml

.PHONY: status-picture
status-picture: plugin ## Draw the README's picture from the cluster demo in kubectl's context
	hack/status-picture.sh

.PHONY: push
push: $(TOOLS)/release $(if $(KIND),,$(TOOLS)/crane) ## Build the operator image, push it to REGISTRY, and print its name
	hack/push.sh

.PHONY: image
image: $(TESTBED) ## Make the operator image without a container engine: bin/etcd-operator.tar
	$(MAKE) --no-print-directory -C $(TREE) build
	$(TESTBED) image --tag $(IMG) --entrypoint /etcd-operator --user 65532 --out bin/etcd-operator.tar \
		$(addprefix $(TREE)/bin/,etcd-operator=/etcd-operator etcd-operator=/manager etcd-launcher=/etcd-launcher)

.PHONY: release
release: $(TOOLS)/release $(TOOLS)/helm ## Make all files of a release in release/VERSION: VERSION=1.0.0 REGISTRY=registry.example/team
	hack/release.sh

.PHONY: tag
tag: $(TOOLS)/release ## Commit and tag the version of a release: VERSION=1.0.0 REGISTRY=registry.example/team; pushing the tag starts the release
	hack/tag-release.sh

.PHONY: publish
publish: $(TOOLS)/release $(TOOLS)/crane $(TOOLS)/helm ## Copy image and charts of a release to REGISTRY
	hack/publish.sh

##@ Checks

.PHONY: verify-generate
verify-generate: $(TOOLS)/controller-gen $(TOOLS)/helm $(TOOLS)/chart-docs $(TOOLS)/crd-ref-docs ## Fail if a generated file is out of date
	hack/verify-generate.sh

.PHONY: lint
lint: $(TOOLS)/golangci-lint ## Check the wording and links of all text, and the code against the rules of .golangci.yml
	go test ./test/wording
	$(TOOLS)/golangci-lint run ./...
	cd hack/tools/codegen && $(CURDIR)/$(TOOLS)/golangci-lint run ./...
	cd hack/tools/release && $(CURDIR)/$(TOOLS)/golangci-lint run ./...
	cd test/testbed && $(CURDIR)/$(TOOLS)/golangci-lint run ./...

.PHONY: lint-manifests
lint-manifests: $(TESTBED) $(TOOLS)/helm $(TOOLS)/kubeconform $(TOOLS)/actionlint ## Check charts, manifests and workflows
	$(TESTBED) build kube etcd-3.6.16
	hack/lint-manifests.sh

.PHONY: vulnerabilities
vulnerabilities: $(TOOLS)/govulncheck ## Fail if the programs call code with a known vulnerability; VULNDB=file:///path takes a local database
	$(TOOLS)/govulncheck -tags=$(TAGS) $(addprefix -db=,$(VULNDB)) ./cmd/...

.PHONY: new-patches
new-patches: ## Fail if etcd has a patch that the operator does not know, and print the edit to make
	go run ./test/newpatches $$(go list -m -versions go.etcd.io/etcd/server/v3)

.PHONY: test-unit
test-unit: $(GOTESTSUM) ## Run the unit tests, or those of PACKAGES="./internal/agent ./internal/pki"
	$(TEST) $(UNCACHED) -timeout 1h $(or $(PACKAGES),$(UNIT_PACKAGES)) $(ARGS)
ifeq ($(PACKAGES),)
	go -C test/testbed test ./...
	go -C hack/tools/release test -count=1 ./...
endif

.PHONY: test-simulation
test-simulation: $(GOTESTSUM) ## Run the controllers against a fake API server and a strict fake etcd, with a fault at every write (SIMULATION_FULL=1: every kind of fault)
	$(TEST) $(UNCACHED) -timeout $(if $(SIMULATION_FULL),5h,30m) ./test/simulation/... $(ARGS)

KUBE_PROGRAMS := $(if $(KUBE),bin/kubernetes-$(KUBE)/bin)

.PHONY: test-integration
test-integration: $(GOTESTSUM) $(TESTBED) $(TOOLS)/helm $(KUBE_PROGRAMS:=/kubelet) ## Run the API and RBAC tests against a real kube-apiserver; KUBE=1.30 takes that version
	$(TESTBED) build kube etcd-3.6.16
	$(if $(KUBE),TEST_ASSET_KUBE_APISERVER=$(CURDIR)/$(KUBE_PROGRAMS)/kube-apiserver) KUBEBUILDER_ASSETS=$(CURDIR)/.testbed/bin \
		$(TEST) -count=1 ./test/integration/...

.PHONY: test-contract
test-contract: $(GOTESTSUM) $(TESTBED) ## Run the tests that need real etcd: the behaviour that the operator relies on, the launcher, and snapshots in a real S3 server; CONTRACT_VERSIONS=3.5.35,3.7.5
	$(TESTBED) build etcd-3.5.35 etcd-3.6.16 $(addprefix etcd-,$(subst $(comma), ,$(CONTRACT_VERSIONS))) s3
	ETCD_CONTRACT_REAL=1 $(TEST) $(UNCACHED) -p 2 ./internal/etcd/etcdtest/ ./test/guard/ ./internal/agent/ ./internal/snapshot/... $(ARGS)

# Without micromamba, set STORES=s3,azure,gcs.
STORES ?= s3,minio,seaweedfs,azure,gcs
STORE_SERVERS := $(if $(findstring minio,$(STORES))$(findstring seaweedfs,$(STORES)),bin/stores/bin/weed)

bin/stores/bin/weed:
	@type -P micromamba >/dev/null || { echo 'MinIO and SeaweedFS come from conda-forge: install micromamba, or set STORES=s3,azure,gcs' >&2; exit 1; }
	micromamba create --yes --prefix $(CURDIR)/bin/stores --override-channels --channel conda-forge minio-server 'seaweedfs>=4.18'

.PHONY: test-stores
test-stores: $(GOTESTSUM) $(TESTBED) $(STORE_SERVERS) ## Run the same tests against three S3 servers and the emulators of Azure and Google Cloud (needs npm and micromamba)
	$(TESTBED) build s3 azure gcs
	PATH="$(CURDIR)/bin/stores/bin:$$PATH" ETCD_CONTRACT_REAL=1 CONTRACT_STORES=$(STORES) \
		$(TEST) -count=1 ./internal/agent/ -run TestEveryStore

.PHONY: test-alerts
test-alerts: $(TOOLS)/helm ## Evaluate the alerts of the chart with the engine of Prometheus
	go -C test/alerts test -count=1 ./...

HELM4 ?= $(TOOLS)/helm4/bin/helm

.PHONY: test-gitops
test-gitops: $(TESTBED) $(HELM4) ## Check the health check of Argo CD, apply the manifests as Flux does, and run the API tests with Helm 4 (HELM4=path)
	$(TESTBED) build kube etcd-3.6.16
	KUBEBUILDER_ASSETS=$(CURDIR)/.testbed/bin go -C test/gitops test -count=1 ./...
	$(MAKE) --no-print-directory test-integration HELM4=$(abspath $(HELM4))

.PHONY: test-cert-manager
test-cert-manager: $(TESTBED) ## Check that the testbed's cert-manager issues, renews and reissues certificates on a real kube-apiserver
	$(TESTBED) build kube etcd-3.6.16 cert-manager
	KUBEBUILDER_ASSETS=$(CURDIR)/.testbed/bin go -C test/testbed/modules/certmanager test -count=1 -v ./...

# The flags that all robustness targets pass to their tests.
FAULT_FLAGS = -faults='$(FAULTS)' -seed=$(or $(SEED),1) $(if $(WORLDS),-worlds=$(WORLDS))

.PHONY: robustness-programs
robustness-programs: $(TESTBED)
	$(TESTBED) install
	$(TESTBED) build kube etcd-3.5.35 etcd-3.6.16 etcd-3.7.5

.PHONY: robustness robustness-each robustness-report
robustness: ## Inject random faults into clusters of etcd processes, and check that they heal; FAULTS="kind,..." SEED=1 N=40 (or MINUTES=30) WORLDS=5 ARGS=-v
robustness-each: FAULT_FLAGS += -each ## The same with every kind of fault once; lists their names at the end
robustness-report: MINUTES ?= 30
robustness robustness-each robustness-report: FORMAT := $(or $(FORMAT),standard-verbose)
robustness robustness-each robustness-report: $(GOTESTSUM) robustness-programs
	$(TEST) -tags=$(TAGS),robustness -count=1 -timeout 6h ./test/robustness/ $(ARGS) \
		-args $(FAULT_FLAGS) -n=$(or $(N),40) -minutes=$(or $(MINUTES),0)

.PHONY: robustness-testbed
robustness-testbed: ## Like "make robustness", but on real kubelets (make testbed-up deploy first)
	$(MAKE) --no-print-directory e2e SUITE=faults MORE="$(FAULT_FLAGS) -n=$(or $(N),30)"

.PHONY: robustness-bugs
robustness-bugs: robustness-programs ## Put bugs into the operator, one at a time, and check that the tests catch each
	PLAN_FULL=1 go test -tags=$(TAGS),bugs -count=1 -timeout 3h -v ./test/robustness/bugs/ $(ARGS)

.PHONY: test-race
test-race: $(GOTESTSUM) ## Run the unit tests and the simulation under the race detector (needs a C compiler)
	CGO_ENABLED=1 $(TEST) -race -timeout 3h $(UNIT_PACKAGES) ./test/simulation/...

##@ On a real Kubernetes

.PHONY: testbed-build
testbed-build: $(TESTBED) ## Build what the testbed and most tests need, without starting it; or PROGRAMS="cert-manager vpa"
	$(TESTBED) build $(or $(PROGRAMS),all)

# TESTBED_KUBERNETES is conda-forge, or a folder with ready-made programs. By default, the testbed compiles Kubernetes.
CONDA_KUBERNETES := $(if $(filter conda-forge,$(TESTBED_KUBERNETES)),bin/kubernetes/bin/kubelet)
KUBERNETES_FOLDER := $(or $(dir $(CONDA_KUBERNETES)),$(TESTBED_KUBERNETES))

bin/%/bin/kubelet:
	@type -P micromamba >/dev/null || { echo 'install micromamba, or copy the programs of Kubernetes to $(@D)' >&2; exit 1; }
	micromamba create --quiet --yes --prefix "$(CURDIR)/bin/$*" --override-channels --channel conda-forge \
		kubernetes-{server,node,client}=$(or $(word 2,$(subst -, ,$*)),1.34)

.PHONY: testbed-up
testbed-up: $(TESTBED) $(CONDA_KUBERNETES) ## Start a three-node Kubernetes on this machine (kubeconfig in .testbed/kubeconfig); TESTBED_PROFILE=production or fast
	$(TESTBED) up $(addprefix --profile=,$(TESTBED_PROFILE)) $(addprefix --etcd=,$(TESTBED_ETCD)) \
		--kubernetes="$(KUBERNETES_FOLDER)"

.PHONY: testbed-down
testbed-down: $(TESTBED) ## Stop the testbed and clean up after it
	$(TESTBED) down

.PHONY: testbed-empty
testbed-empty: $(TESTBED) ## Stop the testbed and delete all data of its Kubernetes
	$(TESTBED) down --wipe

.PHONY: deploy
deploy: ## Install the operator from this tree into the testbed, or the image IMG into the cluster of KUBECONFIG
	IMG='$(if $(filter-out file,$(origin IMG)),$(IMG))' CHART_ARGS='$(CHART_ARGS)' hack/deploy.sh

# The quick suite needs fewer versions of etcd than the others.
.PHONY: e2e
e2e: $(GOTESTSUM) $(TESTBED) $(if $(filter monitoring all,$(subst $(comma), ,$(SUITE))),$(TOOLS)/prometheus/bin/prometheus) ## Run end-to-end tests on the testbed (make testbed-up deploy first): the quick ones, SUITE=heal,nodes, SUITE=all or ARGS="-run TestScale"
	[ -n "$${KUBECONFIG:-}" ] || $(TESTBED) up --with s3 --etcd 3.5.35,3.6.16$(if $(SUITE)$(ARGS),$(comma)3.6.14$(comma)3.6.18$(comma)3.7.4) \
		$(if $(filter production year,$(subst $(comma), ,$(SUITE))),--profile=production)
	@[ -n "$${KUBECONFIG:-}" ] || .testbed/bin/kubectl --kubeconfig .testbed/kubeconfig get crd etcdclusters.etcd-operator.cozystack.io >/dev/null || \
		{ echo 'e2e: the operator is not installed: run "make deploy"' >&2; exit 1; }
	$(TEST) -tags=$(TAGS),e2e -count=1 -parallel 32 -timeout 6h ./test/e2e/ $(ARGS) -args -suite=$(or $(SUITE),quick) $(MORE)

.PHONY: test-kube
test-kube: $(KUBE_PROGRAMS:=/kubelet) ## Run the quick end-to-end tests on an emptied testbed with another Kubernetes: KUBE=1.30
	hack/test-platform.sh quick --kubernetes=$(or $(KUBE_PROGRAMS),$(error set KUBE to a minor version of Kubernetes, such as 1.30))

.PHONY: test-ipv6
test-ipv6: $(CONDA_KUBERNETES) ## Create, heal, save and recover a cluster with IPv6 and another cluster domain, on an emptied testbed
	hack/test-platform.sh ipv6 --ipv6 --cluster-domain=kube.example --kubernetes="$(KUBERNETES_FOLDER)"

.PHONY: test-release
test-release: $(TESTBED) $(TOOLS)/helm ## Install, upgrade and remove the operator from the files of releases, on an emptied testbed
	env -u KUBECONFIG test/release/run.sh

.PHONY: bench
bench: $(TESTBED) build ## Measure the operator on the testbed, and compare it with a plain StatefulSet (make testbed-up deploy first)
	[ -n "$${KUBECONFIG:-}" ] || $(TESTBED) up --etcd 3.5.35,3.6.16,3.7.4,3.7.5 --with s3
	go test -tags=$(TAGS),bench -count=1 -timeout 3h -v ./test/bench/ $(ARGS)

.PHONY: bench-fleet
bench-fleet: $(TESTBED) ## Measure the operator with many simulated clusters; CLUSTERS=200,1000,2000 WITH=tls,auth,schedules,one-namespace,hanging,plugin,profiles,only-forming RELEASE=commit
	$(TESTBED) build kube etcd-3.6.16
	KUBEBUILDER_ASSETS=$(CURDIR)/.testbed/bin hack/bench-fleet.sh -tags=$(TAGS),bench $(ARGS)

# Tools, built from pinned modules

LINT_MODULE := hack/tools/lint/go.mod hack/tools/lint/go.sum
$(TOOLS)/golangci-lint: $(LINT_MODULE)
	go -C hack/tools/lint build -o "$(CURDIR)/$@" github.com/golangci/golangci-lint/v2/cmd/golangci-lint
$(GOTESTSUM): $(LINT_MODULE)
	go -C hack/tools/lint build -o "$(CURDIR)/$@" gotest.tools/gotestsum

$(TOOLS)/govulncheck: hack/tools/vuln/go.mod hack/tools/vuln/go.sum
	go -C hack/tools/vuln build -o "$(CURDIR)/$@" golang.org/x/vuln/cmd/govulncheck

CODEGEN_MODULE := hack/tools/codegen/go.mod hack/tools/codegen/go.sum
$(TOOLS)/controller-gen: $(CODEGEN_MODULE)
	go -C hack/tools/codegen build -o "$(CURDIR)/$@" sigs.k8s.io/controller-tools/cmd/controller-gen
$(TOOLS)/crd-ref-docs: $(CODEGEN_MODULE)
	go -C hack/tools/codegen build -o "$(CURDIR)/$@" github.com/elastic/crd-ref-docs
$(TOOLS)/chart-docs: $(CODEGEN_MODULE) $(wildcard hack/tools/codegen/chart-docs/*.go)
	go -C hack/tools/codegen build -o "$(CURDIR)/$@" ./chart-docs

RELEASE_MODULE := hack/tools/release/go.mod hack/tools/release/go.sum
$(TOOLS)/release: $(RELEASE_MODULE) $(wildcard hack/tools/release/*.go)
	go -C hack/tools/release build -o "$(CURDIR)/$@" .
$(TOOLS)/crane: $(RELEASE_MODULE)
	go -C hack/tools/release build -o "$(CURDIR)/$@" github.com/google/go-containerregistry/cmd/crane
$(TOOLS)/helm: $(RELEASE_MODULE)
	go -C hack/tools/release build -o "$(CURDIR)/$@" helm.sh/helm/v3/cmd/helm
$(TOOLS)/kubeconform: $(RELEASE_MODULE)
	go -C hack/tools/release build -o "$(CURDIR)/$@" github.com/yannh/kubeconform/cmd/kubeconform
$(TOOLS)/actionlint: $(RELEASE_MODULE)
	go -C hack/tools/release build -o "$(CURDIR)/$@" github.com/rhysd/actionlint/cmd/actionlint

# Helm 4 takes minutes to compile, so it comes from conda-forge where possible.
$(TOOLS)/helm4/bin/helm:
	if type -P micromamba >/dev/null; then \
		micromamba create --quiet --yes --prefix "$(CURDIR)/$(TOOLS)/helm4" --override-channels --channel conda-forge kubernetes-helm=4.2; \
	else GOBIN=$(CURDIR)/$(@D) go install helm.sh/helm/v4/cmd/helm@v4.2.4; fi

$(TOOLS)/prometheus/bin/prometheus:
	@type -P micromamba >/dev/null || { echo 'install micromamba, or copy Prometheus to $@' >&2; exit 1; }
	micromamba create --quiet --yes --prefix "$(CURDIR)/$(TOOLS)/prometheus" --override-channels --channel conda-forge prometheus

$(TOOLS)/mkdocs/bin/mkdocs:
	@type -P micromamba >/dev/null || { echo 'install micromamba, or run: pip install -r hack/site/requirements.txt' >&2; exit 1; }
	micromamba create --yes --prefix $(CURDIR)/$(TOOLS)/mkdocs --override-channels --channel conda-forge --file hack/site/requirements.txt

.PHONY: tools
tools: $(TOOLS)/golangci-lint $(GOTESTSUM) $(TOOLS)/controller-gen $(TOOLS)/helm $(TOOLS)/chart-docs $(TOOLS)/crd-ref-docs $(TESTBED)

# The testbed program is phony, so go build always runs: Go's cache knows best whether anything has changed.
.PHONY: $(TESTBED)
$(TESTBED):
	go -C test/testbed build -o "$(CURDIR)/$@" .
