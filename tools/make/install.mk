# Library, headers and pkg-config file for plain C: needs a C compiler and make, no Python. PREFIX may be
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
	install -d '$(TARGET)/include/distlab/models' '$(TARGET)/lib/pkgconfig'
	install -m 644 csrc/include/distlab/*.h '$(TARGET)/include/distlab'
	install -m 644 csrc/include/distlab/models/*.h '$(TARGET)/include/distlab/models'
	install -m 644 $(LIBRARY) '$(TARGET)/lib'
	printf '%s\n' 'prefix=$(ROOTED)' 'includedir=$${prefix}/include' 'libdir=$${prefix}/lib' '' 'Name: distlab' \
	    'Description: laboratory for distributed systems' 'Version: $(VERSION)' 'Cflags: -I$${includedir}' \
	    'Libs: -L$${libdir} -ldistlab -lm -pthread' > '$(TARGET)/lib/pkgconfig/distlab.pc'

uninstall:
	rm -rf '$(TARGET)/include/distlab'
	rm -f '$(TARGET)/lib/libdistlab.a' '$(TARGET)/lib/pkgconfig/distlab.pc'
