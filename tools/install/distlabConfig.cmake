# find_package(distlab) defines the target distlab::distlab. Paths are relative to this file, so that it works
# wherever pip or `make install` puts it.
include(CMakeFindDependencyMacro)
find_dependency(Threads)

if(NOT TARGET distlab::distlab)
  get_filename_component(_distlab_prefix "${CMAKE_CURRENT_LIST_DIR}/../../.." ABSOLUTE)
  add_library(distlab::distlab STATIC IMPORTED)
  set_target_properties(distlab::distlab PROPERTIES
    IMPORTED_LOCATION "${_distlab_prefix}/lib/libdistlab.a"
    IMPORTED_LINK_INTERFACE_LANGUAGES C
    INTERFACE_INCLUDE_DIRECTORIES "${_distlab_prefix}/include"
    INTERFACE_COMPILE_FEATURES c_std_11
    INTERFACE_LINK_LIBRARIES "Threads::Threads;$<$<BOOL:${UNIX}>:m>")
  unset(_distlab_prefix)
endif()
