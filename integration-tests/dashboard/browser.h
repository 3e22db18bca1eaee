// Chromium without a window, driven by chromedriver over WebDriver
// (https://www.w3.org/TR/webdriver2).
#pragma once

#include <string>
#include <vector>

#include "integration-tests/cluster/child.h"

namespace quokka {

// Whatever goes wrong throws std::runtime_error with the driver's words.
class Browser {
 public:
  static bool is_installed();

  // `directory` takes the driver's log.
  explicit Browser(const std::string& directory);
  ~Browser();
  Browser(const Browser&) = delete;
  Browser& operator=(const Browser&) = delete;

  void resize(int width, int height);
  void open(const std::string& url);
  // Runs the body of a function in the page and returns as JSON what that returns; a promise is
  // waited for.
  std::string run(const std::string& script);
  // The text that somebody sees.
  std::string text();
  // What the console has had since the last call: uncaught exceptions, refused scripts, pages that
  // failed to load.
  std::vector<std::string> errors();

 private:
  Child driver_;
  std::string address_;
};

}  // namespace quokka
