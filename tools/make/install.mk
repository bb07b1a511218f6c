# Library, headers, and the files for CMake and pkg-config for plain C: needs a C compiler and make, no Python. PREFIX may be
# relative to here; DESTDIR goes in front of it (packagers).
PREFIX ?= /usr/local
VERSION = $(shell sed -n 's/^\#define DLAB_VERSION "\(.*\)".*/\1/p' csrc/include/distlab/version.h)
PLACE  = $(patsubst ~/%,$(HOME)/%,$(PREFIX))
ROOTED = $(if $(filter /%,$(PLACE)),$(PLACE),$(CURDIR)/$(PLACE))
TARGET = $(DESTDIR)$(ROOTED)
ifneq ($(filter install uninstall,$(MAKECMDGOALS)),)
ifeq ($(PREFIX),)
$(error PREFIX is empty: name a directory, for example make install PREFIX=$$HOME/.local)
endif
ifneq ($(words x$(ROOTED)x),1)
$(error PREFIX = '$(ROOTED)' has a space in it, which pkg-config and compiler flags do not survive)
endif
ifneq ($(findstring ',$(TARGET)),)
$(error PREFIX or DESTDIR = '$(TARGET)' has a quote in it)
endif
endif

.PHONY: install uninstall
install: $(LIBRARY)
	install -d '$(TARGET)/include/distlab/models' '$(TARGET)/lib/pkgconfig' '$(TARGET)/lib/cmake/distlab'
	install -m 644 csrc/include/distlab/*.h '$(TARGET)/include/distlab'
	install -m 644 csrc/include/distlab/models/*.h '$(TARGET)/include/distlab/models'
	install -m 644 $(LIBRARY) '$(TARGET)/lib'
	install -m 644 tools/install/*.cmake '$(TARGET)/lib/cmake/distlab'
	{ printf 'prefix=%s\n' '$(ROOTED)' && sed -e '/^prefix=/d' -e 's/@VERSION@/$(VERSION)/' tools/install/distlab.pc.in; } \
	    > '$(TARGET)/lib/pkgconfig/distlab.pc'

uninstall:
	rm -rf '$(TARGET)/include/distlab' '$(TARGET)/lib/cmake/distlab'
	rm -f '$(TARGET)/lib/libdistlab.a' '$(TARGET)/lib/pkgconfig/distlab.pc'
