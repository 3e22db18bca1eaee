// Formats the key, the value or a header of a record as text, JSON or hex.
import {count} from './words.js';

const JSON_DEPTH_MAX = 40; // deeper levels are not indented further

// Returns null if the bytes are not UTF-8. A field that was cut off may end within a character.
function decoded(data, isCut) {
  try {
    return new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(data, {stream: isCut});
  } catch {
    return null;
  }
}

// Escapes the characters that are invisible or that change the direction of the text.
const visible = (text) =>
  text.replace(
    /[^\P{Cc}\n\t]|[\u200b\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/gu,
    (found) => `\\u${found.codePointAt(0).toString(16).padStart(4, '0')}`,
  );

// Indents JSON token by token. JSON.stringify(JSON.parse()) would round 64-bit ids, reorder keys
// and drop duplicates. Returns null if the text is not JSON.
function indented(text) {
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.min(depth, JSON_DEPTH_MAX))}`;
  return text.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token === '{' || token === '[') return (++depth, token + newLine());
    if (token === '}' || token === ']') return (--depth, newLine() + token);
    if (token === ',') return token + newLine();
    if (token === ':') return ': ';
    return token.startsWith('"') ? token : token.replace(/\s/g, '');
  });
}

function hexDump(data, width) {
  const hex = (value, digits) => value.toString(16).padStart(digits, '0');
  const lines = [];
  for (let start = 0; start < data.length; start += width) {
    const line = [...data.subarray(start, start + width)];
    const digits = line.map((byte) => hex(byte, 2)).join(' ');
    const letters = line.map((byte) =>
      byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.',
    );
    lines.push(`${hex(start, 4)}  ${digits.padEnd(3 * width - 1)}  ${letters.join('')}`);
  }
  return lines.join('\n');
}

// `field` is {base64, size} or null, and `format` is 'text', 'json' or 'hex'. A line of hex has
// `width` bytes. Returns {text, remark}, where the remark says how the text differs from what was
// asked for.
export function formatField(field, format, width = 16) {
  if (field === null) return {text: '', remark: 'null'};
  if (field.size === 0) return {text: '', remark: 'empty'};
  const data = Uint8Array.from(atob(field.base64), (letter) => letter.charCodeAt(0));
  const isCut = data.length < field.size;
  const cut = isCut ? `the first ${count(data.length)} of ${count(field.size)} bytes` : '';
  const result = (text, remark) => ({text, remark: [remark, cut].filter(Boolean).join(', ')});
  if (format === 'hex') return result(hexDump(data, width));
  const text = decoded(data, isCut);
  if (text === null) return result(hexDump(data, width), 'not UTF-8');
  if (format !== 'json' || isCut) return result(visible(text));
  const json = indented(text);
  return json === null ? result(visible(text), 'not JSON') : result(visible(json));
}
