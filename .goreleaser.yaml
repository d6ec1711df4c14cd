# What a release consists of. "goreleaser release --snapshot --clean" makes it all here and publishes nothing.
version: 2
project_name: logbraid

before:
  hooks: # dist must be empty at this point
    - >-
      go run ./deploy/release/licenses -o THIRD_PARTY_LICENSES
      -platforms linux/amd64,linux/arm64,darwin/amd64,darwin/arm64,windows/amd64,windows/arm64 ./cmd/...
    - rm -rf python/build/sdist
    - python3 python/build_wheel.py --sdist {{ .Version }} python/build/sdist

builds:
  - &build
    id: collector
    main: ./cmd/collector
    binary: logbraid-collector
    env: [CGO_ENABLED=0]
    flags: [-trimpath, -buildvcs=true] # the version comes from the tag
    ldflags: [-s -w]
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]
  - <<: *build
    id: embedded
    main: ./cmd/embedded
    binary: logbraid-embedded
  - <<: *build
    id: logbraid
    main: ./cmd/logbraid
    binary: logbraid
    hooks:
      post: # a wheel for each platform
        - python3 python/build_wheel.py "{{ .Path }}" {{ .Os }} {{ .Arch }} {{ .Version }} dist/wheels THIRD_PARTY_LICENSES

archives:
  - id: logbraid
    ids: [logbraid]
    format_overrides: &zip [{goos: windows, formats: [zip]}]
    name_template: "logbraid_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    files: [LICENSE, THIRD_PARTY_LICENSES, CHANGELOG.md, deploy/systemd/*, deploy/logrotate/*, deploy/lnav/*]
  - id: collector
    ids: [collector, logbraid]
    format_overrides: *zip
    name_template: "logbraid-collector_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    files: [LICENSE, THIRD_PARTY_LICENSES, CHANGELOG.md, deploy/systemd/*, deploy/logrotate/*, deploy/lnav/*]
  - id: embedded
    ids: [embedded, logbraid]
    format_overrides: *zip
    name_template: "logbraid-embedded_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    files: [LICENSE, THIRD_PARTY_LICENSES, CHANGELOG.md]

checksum:
  name_template: checksums.txt
  extra_files: &python [{glob: dist/wheels/*.whl}, {glob: python/build/sdist/*.tar.gz}]

# Needs docker buildx. --skip=docker leaves it out.
dockers_v2:
  - ids: [collector, logbraid]
    dockerfile: deploy/release/Dockerfile
    extra_files: [LICENSE, THIRD_PARTY_LICENSES]
    images: [ghcr.io/logbraid/logbraid-collector]
    tags: ["{{ .Version }}", "{{ if not .Prerelease }}latest{{ end }}"]

changelog: {disable: true}
release:
  github: {owner: logbraid, name: logbraid}
  prerelease: auto # a tag such as v1.2.3-rc.1 does not become the latest release
  extra_files: *python
  header: "[What changes for you](https://github.com/logbraid/logbraid/blob/{{ .Tag }}/CHANGELOG.md)"
