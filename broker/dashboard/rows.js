// Renders text and table rows. It changes only what differs, which preserves the focus, the
// selection and the scroll position.
//
// Content is always inserted as text and never as markup, because users choose the names of topics,
// groups and clients. A text is a string or a list of parts, and a part is a string or
// {text, kind}. `kind` is a CSS class. The class 'name' isolates right-to-left text from the rest.

function element(part) {
  if (typeof part !== 'object') return String(part);
  const made = document.createElement(
    part.opens ? 'button' : part.link ? 'a' : part.kind?.startsWith('name') ? 'bdi' : 'span',
  );
  made.className = part.kind ?? '';
  made.textContent = part.text;
  if (part.title) made.title = part.title;
  if (part.link) made.href = part.link;
  if (part.opens) {
    made.type = 'button';
    made.dataset.opens = part.opens;
    made.setAttribute('aria-expanded', String(part.isOpen));
  }
  return made;
}

export function show(place, text) {
  const parts = [text].flat();
  const shown = JSON.stringify(parts);
  if (place.shown === shown) return;
  place.shown = shown;
  const hadFocus = place.contains(document.activeElement);
  place.replaceChildren(...parts.map(element));
  if (hadFocus) place.querySelector('button')?.focus();
}

function fill(row, {cells, detail}, headings) {
  if (detail) {
    if (!row.firstChild) row.append(document.createElement('td'));
    row.className = 'detail';
    row.firstChild.colSpan = headings.length;
    detail(row.firstChild);
    return;
  }
  cells.forEach((text, i) => {
    if (!row.children[i]) {
      const cell = document.createElement(i === 0 ? 'th' : 'td');
      if (i === 0) cell.scope = 'row';
      cell.className = headings[i].className;
      row.append(cell);
    }
    show(row.children[i], text);
  });
}

// `rows`: [{key, cells: [text, ...]}] or [{key, detail: (cell) => ...}] for a row of one wide cell.
export function showRows(table, rows) {
  const body = table.tBodies[0];
  const headings = table.tHead.rows[0].cells;
  const known = new Map(Array.from(body.rows, (row) => [row.key, row]));
  const focused = document.activeElement;
  let next = body.firstChild;
  for (const wanted of rows) {
    let row = known.get(wanted.key);
    known.delete(wanted.key);
    if (!row) {
      row = document.createElement('tr');
      row.key = wanted.key;
    }
    fill(row, wanted, headings);
    if (row === next) next = next.nextSibling;
    else body.insertBefore(row, next);
  }
  for (const gone of known.values()) gone.remove();
  if (focused !== document.activeElement && body.contains(focused))
    focused.focus({preventScroll: true});
}

// A table below another row. `headings`: [[title, class], ...].
export function innerTable(place, headings) {
  if (place.firstElementChild?.tagName === 'TABLE') return place.firstElementChild;
  const table = document.createElement('table');
  const row = table.createTHead().insertRow();
  for (const [title, kind] of headings) {
    const heading = document.createElement('th');
    heading.textContent = title;
    heading.className = kind;
    row.append(heading);
  }
  table.createTBody();
  place.replaceChildren(table);
  return table;
}
