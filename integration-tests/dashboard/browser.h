// Headless Chromium, driven by chromedriver over WebDriver (https://www.w3.org/TR/webdriver2).
#pragma once

#include <string>
#include <vector>

#include "integration-tests/cluster/child.h"

namespace quokka {

// Every failure throws std::runtime_error with the driver's message.
class Browser {
 public:
  static bool is_installed();

  // The driver writes its log to `directory`.
  explicit Browser(const std::string& directory);
  ~Browser();
  Browser(const Browser&) = delete;
  Browser& operator=(const Browser&) = delete;

  void resize(int width, int height);
  void open(const std::string& url);
  void reload();
  // Runs `script` as a function body in the page and returns its result as JSON. A returned promise
  // is awaited.
  std::string run(const std::string& script);
  // Returns the text of the visible elements that match a CSS selector, joined by line breaks.
  std::string text(const std::string& selector);
  // Waits for a visible link with exactly this text, and clicks the first one.
  void follow_link(const std::string& text);
  // Returns the console errors since the last call: uncaught exceptions, blocked scripts and files
  // that failed to load. Failed requests below /api/ are left out, because the page reports them.
  std::vector<std::string> errors();

 private:
  Child driver_;
  std::string address_;
};

}  // namespace quokka
