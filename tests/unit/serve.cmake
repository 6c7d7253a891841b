# The live page.
find_program(ROULETTE_NODE node)
function(page_test name file)
  launched_test(NAME "unit: ${name}" TIMEOUT 24
    COMMAND ${ROULETTE_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR}/${file})
endfunction()
page_test("the live page answers for its moment, and is unknown without records"
  live_page_moment_test.mjs)
page_test("the live page tells how each run ended and why, and what was not measured is a gap"
  live_page_outcomes_test.mjs)
page_test("no text can reorder the report or the live page" page_text_test.mjs)
