# Profile-guided optimization of the shipped broker. The Makefile includes this file.
#
# The sources that serve requests are compiled two more times: into instrumented/, for a broker that
# runs train-broker.sh, and then with its counters into optimized/. The optimized objects precede
# the libraries in the link, and so replace the ordinary ones.

PROFILED_SOURCES := $(filter-out tools/% coord/% broker/cleaner/% broker/remote/%,$(HOT_SOURCES))
profiled_objects = $(patsubst $(OUT)/%,$(OUT)/$(1)/%,$(call objects,$(PROFILED_SOURCES)))
BROKER_HOT_OBJECTS := $(call profiled_objects,optimized)
TRAINED := $(OUT)/instrumented/trained

# Functions that the training has not run are optimized as usual, and not for size. The broker's
# threads race on the counters, which needs a correction. The fraction keeps the code for each
# request hot beside the loops over records.
PROFILE_USE := -fprofile-use -fprofile-partial-training -fprofile-correction \
  --param=hot-bb-count-fraction=1000000
instrumented_flags = -fprofile-generate
# -dumpdir names the folder of the counters.
optimized_flags = $(PROFILE_USE) -dumpdir $(subst /optimized/,/instrumented/,$(@D))/
# An instrumented object contains the absolute path of its counters, so a moved tree rebuilds it.
profile-flags := $(CURDIR) $(instrumented_flags) $(PROFILE_USE)
$(eval $(call flags_rule,profile-flags))

# Each object depends on the ordinary one, which has the dependencies on headers. ccache would not
# find the counters, and could return an object of an earlier profile.
define profiled_rule
$(patsubst $(OUT)/%,$(OUT)/$(1)/%,$(call object_of,$(2))): private override CCACHE :=
$(patsubst $(OUT)/%,$(OUT)/$(1)/%,$(call object_of,$(2))): $(call object_of,$(2)) $(3)
	$$(call compile,$(call sources_in,$(2)),$(PRECOMPILED),$$($(1)_flags))
endef
$(foreach batch,$(call batches,$(PROFILED_SOURCES)), \
  $(eval $(call profiled_rule,instrumented,$(batch),$(OUT)/profile-flags)) \
  $(eval $(call profiled_rule,optimized,$(batch),$(TRAINED))))

$(OUT)/instrumented/quokka-broker: $(OUT)/broker/main.o $(call profiled_objects,instrumented) \
  $(call archives,broker coord protocol)
	$(LINK) $(LIBS) -fprofile-generate
training-programs: $(OUT)/instrumented/quokka-broker $(OUT)/quokka-tools

# The counters stay valid for as long as the instrumented objects do.
$(TRAINED): $(call profiled_objects,instrumented) scripts/package/train-broker.sh | training-programs
	@echo "train $(@D)/quokka-broker"
	@ln -sf ../quokka-tools $(@D)/quokka-tools
	@scripts/package/train-broker.sh $(@D) $(filter %.o,$^)
	@touch $@
