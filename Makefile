# Thin calls: what they do is in scripts/ and in the poms. Each prints what it is doing.

.PHONY: help quickstart demo-backup build build-release build-arm64 test test-faults robustness kubernetes fuzz lint outdated bench clean
.DEFAULT_GOAL := help

help: ## show this help
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/  make \1\t\2/p' Makefile | expand -t 24

quickstart: ## build, start three nodes with mTLS, write and read through etcdctl, leave them running
	@scripts/quickstart

demo-backup: ## show a backup, a mistake and its undo on the quickstart cluster
	@scripts/demo-backup

build: ## compile everything with all static analysis, and package the jars
	@echo "==> building all modules"
	@scripts/mvn -DskipTests package

build-release: ## dist/lattice and dist/lattice-VERSION-linux-ARCH.tar.gz (ARGS="--untrained" skips the training run)
	@scripts/dist $(ARGS)

build-arm64: ## the packages for ARM64 in dist/arm64, built on an x86_64 machine with Debian
	@scripts/dist --arm64

test: ## run the short tests and one failover (without root, it names the tests that it leaves out)
	@scripts/test

test-faults: ## run the long fault and comparison tests, a short robustness run and some fuzzing (as root; ARGS="core" for one part)
	@scripts/test --faults $(ARGS)

robustness: ## faults at random on a real cluster, checked by what its clients saw (ARGS="--rounds N --seed S")
	@scripts/robustness $(ARGS)

kubernetes: ## a real kube-apiserver on three nodes, which are killed one by one (builds it first: ten minutes)
	@scripts/try-kubernetes $(ARGS)

fuzz: ## any bytes for all that reads bytes from outside (ARGS="--for 10m json config")
	@scripts/fuzz $(ARGS)

lint: ## formatting, Error Prone, NullAway, shellcheck, ruff, mypy, Biome, the launcher, systemd unit, Dockerfile, Helm chart, actionlint
	@scripts/install-lint-needs
	@scripts/lint-all
	@echo "lint: no complaints"

outdated: ## name the libraries, Go modules and the JDK that have newer releases
	@scripts/outdated

bench: ## etcd and Lattice side by side: Kubernetes' load, small requests, the first minutes, backup and restore, du and top, sick nodes (ARGS="--quick" for a first impression)
	@scripts/bench/kubernetes $(filter --quick,$(ARGS))
	@scripts/bench/run $(ARGS)
	@scripts/bench/fresh $(filter --quick,$(ARGS))
	@scripts/bench/backup $(filter --quick,$(ARGS))
	@scripts/bench/distant-backup $(filter --quick,$(ARGS))
	@scripts/bench/inspection $(filter --quick,$(ARGS))
	@scripts/bench/sick $(filter --quick,$(ARGS))
ifeq ($(filter --quick,$(ARGS)),)
	@scripts/bench/ordinary
	@scripts/bench/sick --members 5
	@scripts/bench/sick --tls
endif

clean: ## remove everything that builds have made; a cluster in .cluster stays
	@echo "==> removing target/, dist/ and build-output/"
	@scripts/mvn -q clean
	@rm -rf dist build-output
