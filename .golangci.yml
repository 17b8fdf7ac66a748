# The size limits and dependency rules of the code. "make lint" checks them. internal/imports_test.go has the rules that a linter cannot
# check one package at a time.
version: "2"

run:
  build-tags: [grpcnotrace, kustomize_disable_go_plugin_support, disable_grpc_modules, e2e, bench, robustness, bugs]
  modules-download-mode: readonly
  allow-parallel-runners: true

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

formatters:
  enable: [gofmt, goimports]
  settings:
    goimports:
      local-prefixes: [github.com/cozystack/etcd-operator]

linters:
  default: none
  enable:
    # Mistakes
    - bodyclose
    - copyloopvar
    - durationcheck
    - errcheck
    - errorlint
    - exhaustive
    - gochecksumtype
    - gosec
    - govet
    - ineffassign
    - makezero
    - nilerr
    - staticcheck
    - unconvert
    - unparam
    - unused
    - wastedassign
    # Limits on size and complexity
    - cyclop
    - funlen
    - lll
    - nestif
    # Conventions of this project
    - depguard
    - forbidigo
    - gocritic
    - importas
    - misspell
    - nakedret
    - nolintlint
    - revive
    - usestdlibvars

  settings:
    cyclop:
      max-complexity: 15
    funlen:
      lines: 80
      statements: -1
    lll:
      line-length: 140
      tab-width: 1
    nestif:
      # nestif scores the depth and the number of branches. This limit reports about three nested ifs with two branches each.
      min-complexity: 5
    errorlint:
      errorf-multi: true
    exhaustive:
      default-signifies-exhaustive: true
    gocritic:
      enabled-checks: [importShadow]
    gochecksumtype:
      # The switch that executes the planner's steps has no default, so the linter reports a step that it lacks. Switches that handle only
      # some steps have a default.
      default-signifies-exhaustive: true
    gosec:
      excludes:
        - G104 # unchecked errors: errcheck reports these
        - G115 # integer conversions: small counts are converted to and from the int32 of the Kubernetes API
        - G204 # subprocesses with variable arguments: the testbed and the tests start etcd
        - G301 # permissions (also G302 and G306): a member must be able to read these directories and files
        - G302
        - G304 # file paths from variables: the launcher gets its paths as input
        - G306
    nolintlint:
      require-explanation: true
      require-specific: true
      allow-unused: false
    importas:
      no-unaliased: true
      alias:
        - {pkg: k8s.io/api/core/v1, alias: corev1}
        - {pkg: k8s.io/api/apps/v1, alias: appsv1}
        - {pkg: k8s.io/api/policy/v1, alias: policyv1}
        - {pkg: k8s.io/api/rbac/v1, alias: rbacv1}
        - {pkg: k8s.io/api/events/v1, alias: eventsv1}
        - {pkg: k8s.io/api/authorization/v1, alias: authorizationv1}
        - {pkg: k8s.io/apimachinery/pkg/apis/meta/v1, alias: metav1}
        - {pkg: k8s.io/apimachinery/pkg/api/errors, alias: apierrors}
        - {pkg: k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1, alias: apiextensionsv1}
        - {pkg: go.etcd.io/etcd/client/v3, alias: clientv3}
        - {pkg: sigs.k8s.io/controller-runtime, alias: ctrl}
    revive:
      rules:
        - {name: blank-imports}
        - {name: context-as-argument}
        - {name: dot-imports, disabled: true}
        - {name: error-naming}
        - {name: error-return}
        - {name: error-strings}
        - {name: exported}
        - {name: file-length-limit, arguments: [{max: 600}], exclude: ["TEST", "**/zz_generated*"]}
        - {name: increment-decrement}
        - {name: indent-error-flow}
        - {name: package-comments, exclude: ["TEST"]}
        - {name: range}
        - {name: receiver-naming}
        - {name: redefines-builtin-id}
        - {name: superfluous-else}
        - {name: unexported-return}
        - {name: unreachable-code}
        - {name: unused-parameter}
        - {name: var-declaration}
        - {name: var-naming}
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Now$
          msg: take a clock (k8s.io/utils/clock, or a func field), so that tests own the time
        - pattern: ^time\.Sleep$
          msg: wait for a condition, or return RequeueAfter
        - pattern: ^fmt\.Print.*$
          msg: write to the stream you were given, or log
        - pattern: ^log\.(Fatal|Panic|Print).*$
          msg: return the error; only main ends the process
        - pattern: ^os\.Exit$
          msg: return the error; only main ends the process
        - pattern: ^context\.(Background|TODO)$
          msg: take the caller's context, so that shutting down reaches you
        - pattern: ^sync\.WaitGroup\.Go$
          msg: use conc.WaitGroup, which hands a panic back to the pass
    depguard:
      rules:
        everywhere:
          deny:
            - {pkg: io/ioutil, desc: gone since Go 1.16}
            - {pkg: github.com/pkg/errors, desc: use fmt.Errorf with %w}
            - {pkg: github.com/onsi/ginkgo, desc: plain testing is enough}
            - {pkg: github.com/stretchr/testify, desc: use go-cmp and gomega}
        # Decisions are pure functions of the observed state. With list-mode strict, a package may import only the listed packages.
        planner:
          list-mode: strict
          files: ["**/internal/plan/*.go", "**/internal/plan/**/*.go", "**/internal/quorum/*.go", "**/internal/etcdversion/*.go", "!$test"]
          allow: [cmp, encoding/binary, errors, fmt, hash/crc32, iter, maps, math, path, regexp, slices, sort, strconv, strings, time, unicode,
            github.com/cozystack/etcd-operator/internal/plan, github.com/cozystack/etcd-operator/internal/quorum,
            github.com/cozystack/etcd-operator/internal/paging, github.com/cozystack/etcd-operator/internal/etcdversion,
            github.com/cozystack/etcd-operator/internal/reasons]
        pki:
          list-mode: strict
          files: ["**/internal/pki/*.go", "!$test"]
          allow: [$gostd, github.com/cozystack/etcd-operator/internal/textfile]
        resource:
          list-mode: strict
          files: ["**/internal/identity/*.go", "**/internal/intent/*.go", "**/internal/storage/*.go", "**/internal/memberpod/*.go",
            "**/internal/resource/*.go", "!$test"]
          allow:
            - $gostd
            - k8s.io/api/
            - k8s.io/apimachinery/
            - k8s.io/component-helpers/resource
            - k8s.io/utils/ptr
            - github.com/cozystack/etcd-operator/api/
            - github.com/cozystack/etcd-operator/internal/etcdflags
            - github.com/cozystack/etcd-operator/internal/etcdversion
            - github.com/cozystack/etcd-operator/internal/identity
            - github.com/cozystack/etcd-operator/internal/intent
            - github.com/cozystack/etcd-operator/internal/memberpod
            - github.com/cozystack/etcd-operator/internal/quorum
            - github.com/cozystack/etcd-operator/internal/reasons
            - github.com/cozystack/etcd-operator/internal/snapshot/task
            - github.com/cozystack/etcd-operator/internal/storage
            - github.com/cozystack/etcd-operator/internal/timetable
            - github.com/cozystack/etcd-operator/internal/untrusted
        etcd:
          list-mode: lax
          files: ["**/internal/etcd/**/*.go", "**/internal/etcd/*.go", "!**/etcdtest/real_tokens_test.go",
            "!**/etcdtest/real_steps_test.go"] # they try the operator's own flags and steps
          deny:
            - {pkg: k8s.io/api, desc: "the etcd client works without Kubernetes"}
            - {pkg: k8s.io/apimachinery, desc: "the etcd client works without Kubernetes"}
            - {pkg: k8s.io/client-go, desc: "the etcd client works without Kubernetes"}
            - {pkg: sigs.k8s.io, desc: "the etcd client works without Kubernetes"}
            - {pkg: github.com/cozystack/etcd-operator/api, desc: "the etcd client works without Kubernetes"}
            - {pkg: github.com/cozystack/etcd-operator/internal/plan, desc: "the etcd client must not depend on the planner"}
        etcdauth:
          list-mode: strict
          files: ["**/internal/etcdauth/*.go", "!$test"]
          allow: [$gostd, github.com/sourcegraph/conc/pool, github.com/cozystack/etcd-operator/internal/etcd,
            github.com/cozystack/etcd-operator/internal/plan/auth]
        etcd-client:
          list-mode: lax
          files: ["**/*.go", "!**/internal/etcd/**", "!**/internal/snapshot/memberdata/**", "!**/internal/snapshot/database/**", "!**/test/**", "!$test"]
          deny:
            - {pkg: go.etcd.io/etcd, desc: "only internal/etcd talks to etcd, and only memberdata and database read its files"}
        launcher:
          list-mode: strict
          files: ["**/internal/launcher/*.go", "**/internal/permission/*.go", "**/internal/etcdflags/*.go", "**/cmd/etcd-launcher/*.go", "!$test"]
          allow:
            - $gostd
            - go.etcd.io/bbolt
            - github.com/cozystack/etcd-operator/internal/etcdflags
            - github.com/cozystack/etcd-operator/internal/launcher
            - github.com/cozystack/etcd-operator/internal/permission
            - github.com/cozystack/etcd-operator/internal/version
        snapshot-task:
          list-mode: strict
          files: ["**/internal/snapshot/task/*.go", "!$test"]
          allow:
            - $gostd
            - k8s.io/api/core/v1
            - github.com/cozystack/etcd-operator/api/
            - github.com/cozystack/etcd-operator/internal/etcdversion

  exclusions:
    generated: strict
    presets: [std-error-handling] # errors of Close and of printing may be ignored
    rules:
      - path: _test\.go$
        linters: [cyclop, errorlint, exhaustive, forbidigo, gochecksumtype, gosec, unparam]
      - path: _test\.go$
        linters: [revive]
        text: ^(exported|package-comments|unused-parameter)
      # Doc comments may have the form "ErrX: the member is not listed", which is shorter than "ErrX is returned when ...".
      - linters: [revive]
        text: should be of the form
      # A table-driven test is as long as its list of cases.
      - path: (_test\.go$|^test/)
        linters: [funlen]
      # Markers cannot be broken into lines.
      - source: "^\\s*// ?\\+kubebuilder:"
        linters: [lll]
      - path: ^cmd/[^/]+/main\.go$
        linters: [forbidigo]
        text: (os\.Exit|context\.Background)
      - path-except: ^internal/(controller|egress|etcd|etcdauth|observe|runtime)/
        linters: [forbidigo]
        text: conc\.WaitGroup
      - path: ^(test/|hack/)
        linters: [forbidigo, gosec]
