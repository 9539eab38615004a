# For projects that take Rollway by FetchContent or add_subdirectory: the targets rollway::log and
# rollway::logger. Meson builds them, so that there is one description of the build.
cmake_minimum_required(VERSION 3.16)
project(rollway C)
include(ExternalProject)

find_program(ROLLWAY_MESON meson)
if(NOT ROLLWAY_MESON)
  message(FATAL_ERROR "Rollway's libraries are built by Meson: install meson and ninja-build")
endif()

set(built "${CMAKE_CURRENT_BINARY_DIR}/meson")
set(file_of_log "${built}/src/lib/librollway.so")
set(file_of_logger "${built}/src/logger/librollway-logger.so")
ExternalProject_Add(rollway_libraries
  SOURCE_DIR "${CMAKE_CURRENT_SOURCE_DIR}"
  BINARY_DIR "${built}"
  CONFIGURE_COMMAND "${CMAKE_COMMAND}" -E env "CC=${CMAKE_C_COMPILER_LAUNCHER} ${CMAKE_C_COMPILER}"
    "${ROLLWAY_MESON}" setup <BINARY_DIR> <SOURCE_DIR> -Dparts=libraries
    "--buildtype=$<IF:$<CONFIG:Debug>,debug,debugoptimized>"
  BUILD_COMMAND "${ROLLWAY_MESON}" compile
  BUILD_ALWAYS TRUE
  BUILD_BYPRODUCTS "${file_of_log}" "${file_of_logger}"
  INSTALL_COMMAND "")

foreach(part log logger)
  add_library(rollway::${part} SHARED IMPORTED GLOBAL)
  set_target_properties(rollway::${part} PROPERTIES
    IMPORTED_LOCATION "${file_of_${part}}"
    INTERFACE_INCLUDE_DIRECTORIES "${CMAKE_CURRENT_SOURCE_DIR}/include")
  add_dependencies(rollway::${part} rollway_libraries)
endforeach()
