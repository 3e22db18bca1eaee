// Shortens a list of problems to the size of a report.
#pragma once

#include "coord/causes/problem.h"

namespace quokka {

// Returns at most kReportedProblemsMax problems, the most severe first. Thousands of offline
// partitions must not hide the rest, so a few errors or warnings of every kind stay. The plan of
// `quokka confirm-restore` stays whole unless it needs more than half of the report.
Problems the_worst_of(Problems problems);

}  // namespace quokka
