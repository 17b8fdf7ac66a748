# Most settings of the chart, for "make lint-manifests".
spec:
  storage: {size: 2Gi}
rootPassword: root-secret
users:
  app: {password: app-secret, permissions: [{prefix: /app/, access: ReadWrite}]}
  audit: {passwordSecretRef: {name: audit-password}, roles: [app]}
schedules:
  nightly: {schedule: "0 2 * * *", retention: {keepLast: 7}}
clientCertificates: {app: {}, gateway: {commonName: ""}}
defragPolicy: {enabled: true, spec: {schedule: "0 3 * * *"}}
alerts: {enabled: true, members: true}
annotations: {team: shop}
