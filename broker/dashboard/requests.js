// Reads the broker's JSON pages, and shows a failure where its result would have appeared.
import {show} from './rows.js';

const TIMEOUT = 10000;

export class RequestFailed extends Error {
  // `status` is undefined if the broker did not respond.
  constructor(message, status) {
    super(message);
    this.status = status;
  }
}

// The broker writes a byte that is not UTF-8 as U+FFFD and two hexadecimal digits. A query needs
// the byte itself.
const inQuery = (text) => encodeURIComponent(text).replaceAll('%EF%BF%BD', '%');

// Leaves out the parameters that are undefined.
export const withQuery = (path, parameters) =>
  `${path}?` +
  Object.entries(parameters)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key}=${inQuery(value)}`)
    .join('&');

export async function ask(path, parameters = {}, headers = {}) {
  // The address of the page may have a password in it, which fetch() rejects.
  const url = new URL(withQuery(path, parameters), location.origin + location.pathname);
  let response, body;
  try {
    response = await fetch(url, {headers, signal: AbortSignal.timeout(TIMEOUT)});
    body = await response.text();
  } catch {
    throw new RequestFailed('The broker does not respond.');
  }
  const {ok, status} = response;
  if (!ok) throw new RequestFailed(body.trim() || `The response has status ${status}.`, status);
  return JSON.parse(body);
}

// Loads the data of one element of the page. If a request fails, a message appears above the
// element, and its old content is dimmed, or hidden if there is none or it no longer exists.
export class Loader {
  #latest = 0;
  #hasContent = false;

  constructor(content) {
    this.content = content;
    this.failure = document.createElement('p');
    Object.assign(this.failure, {className: 'box error failure', role: 'alert'});
    content.before(this.failure);
    this.clear();
  }

  // Hides the content until the next result, and discards the results of pending requests.
  clear() {
    ++this.#latest;
    this.#hasContent = false;
    this.#update(null);
  }

  // Calls `render` with the result of `request`, unless a later call has superseded this one.
  async load(request, render) {
    const number = ++this.#latest;
    let result, error;
    try {
      result = await request;
    } catch (thrown) {
      if (!(thrown instanceof RequestFailed)) throw thrown;
      error = thrown;
    }
    if (number !== this.#latest) return;
    this.#hasContent = !error || (this.#hasContent && error.status !== 404);
    this.#update(error);
    if (!error) render(result);
  }

  #update(error) {
    this.content.hidden = !this.#hasContent;
    this.content.classList.toggle('outdated', Boolean(error));
    this.failure.hidden = !error;
    this.failure.classList.toggle('unanswered', error?.status === undefined);
    const remark = this.#hasContent ? ' The figures below are outdated.' : '';
    show(this.failure, error ? error.message + remark : '');
  }
}
