# Cross-compiles for arm64. The Makefile includes this file for `make CROSS=arm64`.
ifneq ($(CROSS),arm64)
  $(error CROSS is arm64 or unset; not '$(CROSS)')
endif
ifneq ($(filter deb,$(MAKECMDGOALS)),)
  $(error the Debian package cannot be cross-compiled; build it on an arm64 machine)
endif
export SYSROOT := $(CURDIR)/build/arm64-root
export BINUTILS_PREFIX := aarch64-linux-gnu-
# conda-forge's cross compiler is a release behind the native one.
GXX := $(CURDIR)/build/arm64-gcc/bin/aarch64-conda-linux-gnu-g++
GXX_VERSION_MIN := 15
ifneq ($(words $(wildcard $(SYSROOT) $(GXX))),2)
  $(error CROSS=arm64 needs the compiler and libraries that scripts/package/arm64-root.sh installs)
endif

CROSS_FLAGS := --sysroot=$(SYSROOT)
ifneq ($(findstring clang,$(CXX)),)
  CROSS_FLAGS += --target=aarch64-linux-gnu
else
  CXX := $(GXX)
  # This g++ does not know Debian's directories for each architecture.
  CROSS_FLAGS += -idirafter $(SYSROOT)/usr/include/aarch64-linux-gnu -B$(SYSROOT)/usr/lib/aarch64-linux-gnu
  LINK_FLAGS += -Wl,-rpath-link,$(SYSROOT)/usr/lib/aarch64-linux-gnu:$(SYSROOT)/lib/aarch64-linux-gnu
endif
FLAGS += $(CROSS_FLAGS)
# The command that precedes each program of this build.
export QUOKKA_EMULATOR := qemu-aarch64 -cpu neoverse-n1 -L $(SYSROOT)
