# cmake -B build -DCMAKE_PREFIX_PATH="$(python -m distlab config --prefix)"
# cmake --build build && ctest --test-dir build --output-on-failure
cmake_minimum_required(VERSION 3.20)
project(capacity C)

find_package(distlab 0.2 REQUIRED)
find_path(CMOCKA_INCLUDE cmocka.h REQUIRED)
find_library(CMOCKA_LIBRARY cmocka REQUIRED)

add_executable(test_capacity test_capacity.c)
target_include_directories(test_capacity PRIVATE ${CMOCKA_INCLUDE})
target_link_libraries(test_capacity PRIVATE distlab::distlab ${CMOCKA_LIBRARY})

enable_testing()
add_test(NAME capacity COMMAND test_capacity)
