// Renders text, lists and tables. It changes only what differs, which preserves the focus, the
// selection and the scroll position.
//
// Content is always inserted as text and never as markup, because users choose the names of topics,
// groups and clients. A text is a string or a list of parts, and a part is a string or
// {text, kind, link, title}. `kind` is a CSS class. The class 'name' isolates right-to-left text
// from the rest. A part of the class 'bar' also has the `fraction` that is filled.
import {count} from './words.js';

const ROWS = 50;
const ROWS_MAX = 1000; // the broker returns no more

export const at = (id) => document.getElementById(id);

// Appends a new element to `parent` and returns it.
export function add(parent, tag, kind = '') {
  const made = parent.appendChild(document.createElement(tag));
  made.className = kind;
  return made;
}

function element(part) {
  if (typeof part !== 'object') return String(part);
  const made = document.createElement(part.link ? 'a' : 'span');
  made.className = part.kind ?? '';
  made.textContent = part.text;
  if (part.title) made.title = part.title;
  if (part.link) made.href = part.link;
  if ('fraction' in part) made.style.setProperty('--filled', `${100 * part.fraction}%`);
  return made;
}

export function show(place, text) {
  const parts = [text].flat(Infinity);
  const shown = JSON.stringify(parts);
  if (place.shown === shown) return;
  place.shown = shown;
  const links = () => [...place.querySelectorAll('a')];
  const focused = links().indexOf(document.activeElement);
  place.replaceChildren(...parts.map(element));
  links()[focused]?.focus({preventScroll: true});
}

// Puts `separator` between the texts, and leaves out empty ones.
export const separated = (texts, separator = ', ') =>
  texts.filter(Boolean).flatMap((text, i) => (i === 0 ? [text] : [separator, text]));

// Makes the children of `parent` match `items`, each of which has a `key`. `fill(child, item)`
// renders one of them.
export function showEach(parent, tag, items, fill) {
  const known = new Map(Array.from(parent.children, (child) => [child.key, child]));
  const focused = document.activeElement;
  let next = parent.firstChild;
  for (const item of items) {
    const child = known.get(item.key) ?? document.createElement(tag);
    known.delete(item.key);
    child.key = item.key;
    fill(child, item);
    if (child === next) next = next.nextSibling;
    else parent.insertBefore(child, next);
  }
  for (const gone of known.values()) gone.remove();
  if (focused !== document.activeElement && parent.contains(focused))
    focused.focus({preventScroll: true});
}

// Fills a section with a heading, a note, a table and a button that shows more rows.
export class Table {
  // `columns` is [[title, class], ...]. The class 'wide' hides a column on a phone. `onMore` is
  // called after the button has raised `limit`.
  constructor(section, title, columns, onMore) {
    this.section = section;
    this.limit = ROWS;
    this.kinds = columns.map(([, kind = '']) => kind);
    add(section, 'h2').textContent = title;
    this.note = add(section, 'p', 'quiet');
    this.table = add(section, 'table');
    this.table.hidden = true;
    const headings = this.table.createTHead().insertRow();
    columns.forEach(([heading], i) => (add(headings, 'th', this.kinds[i]).textContent = heading));
    this.body = this.table.createTBody();
    this.rest = add(section, 'p', 'quiet');
    this.more = add(section, 'button', 'more');
    Object.assign(this.more, {type: 'button', textContent: 'Show more', hidden: true});
    this.more.addEventListener('click', () => {
      this.limit = Math.min(this.limit * 4, ROWS_MAX);
      onMore();
    });
  }

  // `rows` is [{key, cells: [text, ...], kind}], and `total` counts those that were not loaded too.
  // `empty` replaces a table without rows, and `note` stands above it in any case.
  show(rows, {total = rows.length, empty = '', note = ''} = {}) {
    const shown = rows.slice(0, this.limit);
    showEach(this.body, 'tr', shown, (row, {cells, kind = ''}) => {
      row.className = kind;
      cells.forEach((text, i) => {
        const cell = row.children[i] ?? add(row, i === 0 ? 'th' : 'td', this.kinds[i]);
        if (i === 0) cell.scope = 'row';
        show(cell, text);
      });
    });
    this.table.hidden = shown.length === 0;
    show(this.note, separated([shown.length === 0 && empty, note], ' '));
    const isCut = total > shown.length;
    show(this.rest, isCut ? `The table shows ${count(shown.length)} of ${count(total)}.` : '');
    this.more.hidden = !isCut || this.limit >= ROWS_MAX || shown.length < this.limit;
  }
}
