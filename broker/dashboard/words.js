// Numbers, sizes and times as people read them.

function scaled(value, steps, units) {
  let unit = 0;
  // 999.6 becomes 1.00 k, not 1000.
  while (unit < units.length - 1 && Math.abs(value) >= steps * 0.9995) {
    value /= steps;
    ++unit;
  }
  const digits = value === 0 || Math.abs(value) >= 99.95 ? 0 : Math.abs(value) >= 9.995 ? 1 : 2;
  return [String(Number(value.toFixed(digits))), units[unit]];
}

const joined = ([number, unit]) => (unit ? `${number} ${unit}` : number);

// 4, 12.3 k, 5.6 M
export const amount = (value) => joined(scaled(value, 1000, ['', 'k', 'M', 'G', 'T']));
export const perSecond = (value) => `${amount(value)}/s`;
export const bytes = (value) => joined(scaled(value, 1000, ['B', 'kB', 'MB', 'GB', 'TB', 'PB']));
export const bytesPerSecond = (value) => `${bytes(value)}/s`;
export const percent = (value) => `${scaled(value, Infinity, [''])[0]} %`;
export const milliseconds = (value) =>
  value >= 999.5
    ? `${scaled(value / 1000, Infinity, [''])[0]} s`
    : `${scaled(value, Infinity, [''])[0]} ms`;

// 1,234,567
export const count = (value) => value.toLocaleString('en');
export const counted = (value, one, many = `${one}s`) =>
  `${count(value)} ${value === 1 ? one : many}`;

export function duration(seconds) {
  for (const [size, unit] of [
    [86400, 'd'],
    [3600, 'h'],
    [60, 'min'],
  ]) {
    if (seconds >= 2 * size) return `${Math.round(seconds / size)} ${unit}`;
  }
  return `${seconds < 10 ? Number(seconds.toFixed(1)) : Math.round(seconds)} s`;
}

// Uses the browser's time zone.
export const clock = (ms, parts = {hour: '2-digit', minute: '2-digit'}) =>
  new Date(ms).toLocaleTimeString('en-GB', parts);
export const clockWithSeconds = (ms) =>
  clock(ms, {hour: '2-digit', minute: '2-digit', second: '2-digit'});

// 2026-11-21 13:05:09, in the browser's time zone.
export const localTime = (ms) => new Date(ms).toLocaleString('sv-SE');
export function dateAndTime(ms, {withMilliseconds = false} = {}) {
  // Producers choose timestamps freely, and Date covers only a part of their range.
  if (Number.isNaN(new Date(ms).getTime())) return `${ms} ms`;
  const fraction = `.${String(new Date(ms).getMilliseconds()).padStart(3, '0')}`;
  return localTime(ms) + (withMilliseconds ? fraction : '');
}

// 1, 2 and 5
export function listed(words, shown = 10) {
  const rest = words.length > shown ? [`${count(words.length - shown)} more`] : [];
  return new Intl.ListFormat('en-GB').format([...words.slice(0, shown).map(String), ...rest]);
}

// 0–3, 7
export function ranges(numbers) {
  const runs = [];
  for (const number of [...numbers].sort((a, b) => a - b)) {
    if (runs.at(-1)?.[1] === number - 1) runs.at(-1)[1] = number;
    else runs.push([number, number]);
  }
  return runs.map(([first, last]) => (first === last ? first : `${first}–${last}`)).join(', ');
}
