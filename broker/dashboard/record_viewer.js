// Shows the records of one partition. The address holds everything but the password:
//
//   #topic=orders&view=records&partition=0&offset=5&format=json
//
// `time=<ms since 1970>` or `before=<offset>` may replace the offset. Records are read once for
// each address, not polled.
import {addressOf, name, quiet} from './cells.js';
import {formatField} from './record_formats.js';
import {Loader, ask} from './requests.js';
import {add, at, separated, show} from './rows.js';
import {count, counted, dateAndTime, localTime} from './words.js';

const RECORDS = 20;
const OFF =
  'The record viewer is off on this broker. To turn it on, set quokka.admin.records.enable=true ' +
  'and restart the broker. A cluster with TLS, SASL or ACLs also needs ' +
  'quokka.admin.records.password.';

const form = at('records-form');
const fields = form.elements;
const loader = new Loader(at('records-result'));

let wanted = null; // {topic, view, partition, offset, time, before, format}, from the address
let isPending = false; // the records of this address have not been requested yet
let needsPassword = false;

// Returns the address of another position in this partition, or of the newest records.
const addressAt = ({offset, time, before} = {}) => addressOf({...wanted, offset, time, before});

function showFields() {
  const isUsed = {
    offset: fields.start.value === 'offset',
    time: fields.start.value === 'time',
    password: needsPassword,
  };
  for (const [field, used] of Object.entries(isUsed)) {
    at(`records-${field}`).hidden = !used;
    fields[field].disabled = !used;
  }
}

function addField(list, label, field, format, nullText = 'null') {
  const width = window.innerWidth < 700 ? 8 : 16;
  const {text, remark} = formatField(field, format, width);
  show(add(list, 'dt'), label);
  const content = add(list, 'dd');
  if (text) add(content, 'pre').textContent = text;
  if (remark) show(add(content, 'p'), quiet(field === null ? nullText : remark));
}

function addRecord({offset, timestamp_ms: time, key, value, headers, headers_total: total}) {
  const item = add(at('records-list'), 'li');
  show(add(item, 'h3'), [
    {text: `Offset ${count(offset)}`, link: addressAt({offset})},
    ' ',
    quiet(time === null ? 'no timestamp' : dateAndTime(time, {withMilliseconds: true})),
  ]);
  const list = add(item, 'dl');
  // Keys and headers are rarely JSON.
  const plainFormat = wanted.format === 'hex' ? 'hex' : 'text';
  addField(list, 'key', key, plainFormat);
  addField(list, 'value', value, wanted.format, 'null (tombstone)');
  for (const header of headers)
    addField(
      list,
      ['header ', name(formatField(header.key, 'text').text)],
      header.value,
      plainFormat,
    );
  if (total > headers.length)
    show(add(item, 'p', 'quiet'), `${count(total - headers.length)} more headers are not shown.`);
}

function showRecords({
  records,
  log_start: start,
  log_end: end,
  next_offset: next,
  aborted,
  notice,
}) {
  at('records-list').replaceChildren();
  records.forEach(addRecord);
  const notes = [
    end > start
      ? `The partition has the offsets ${count(start)} to ${count(end - 1)}.`
      : 'The partition is empty.',
    end > start && records.length === 0 && 'There are no records at this position.',
    aborted > 0 && `Aborted transactions hide ${counted(aborted, 'offset')}.`,
    notice && {text: notice, kind: 'poor'},
  ];
  show(at('records-note'), separated(notes, ' '));
  const first = records[0]?.offset ?? Math.min(Number(wanted.offset ?? end), end);
  const hasOlder = first > start && (records.length > 0 || wanted.before === undefined);
  const link = (text, position) => ({text, link: addressAt(position)});
  show(at('records-pages'), [
    hasOlder ? [link('Oldest', {offset: start}), link('Older', {before: first})] : '',
    next < end ? [link('Newer', {offset: next}), link('Newest')] : '',
  ]);
}

function read() {
  isPending = false;
  const {topic, partition, offset, time, before} = wanted;
  const password = encodeURIComponent(fields.password.value);
  const headers = needsPassword ? {'Quokka-Records-Password': password} : {};
  const parameters = {topic, partition, offset, time_ms: time, before, limit: RECORDS};
  loader.clear();
  loader.load(ask('api/records', parameters, headers), showRecords);
}

function submit() {
  const start = fields.start.value;
  const address = addressOf({
    ...wanted,
    partition: fields.partition.value,
    offset: start === 'offset' ? fields.offset.value.replace(/[\s,]/g, '') : undefined,
    time: start === 'time' ? new Date(fields.time.value).getTime() : undefined,
    before: undefined,
    format: fields.format.value,
  });
  if (address === location.hash) read();
  else location.assign(address);
}

form.addEventListener('submit', (event) => {
  event.preventDefault();
  submit();
});
fields.start.addEventListener('change', showFields);
fields.format.addEventListener('change', () =>
  location.assign(addressOf({...wanted, format: fields.format.value})),
);

export const recordViewer = {
  open(address) {
    const keys = ['topic', 'partition', 'offset', 'time', 'before', 'format'];
    const [topic, partition, offset, time, before, format] = keys.map(
      (key) => address.get(key) ?? undefined,
    );
    wanted = {topic, view: 'records', partition: partition ?? '0', offset, time, before};
    wanted.format = ['json', 'hex'].includes(format) ? format : 'text';
    fields.partition.value = wanted.partition;
    fields.format.value = wanted.format;
    fields.start.value = offset !== undefined ? 'offset' : time !== undefined ? 'time' : 'newest';
    fields.offset.value = offset ?? '';
    fields.time.value = localTime(Number(time) || Date.now() - 300e3).replace(' ', 'T');
    isPending = true;
    loader.clear();
    showFields();
  },

  // `described` is the response of /api/topic, which says whether records may be read.
  topicLoaded({records_access: access, records_closed_reason: reason, total}) {
    show(at('records-off'), reason || OFF);
    at('records-off').hidden = access !== 'off';
    form.hidden = access === 'off';
    needsPassword = access === 'password';
    fields.partition.max = total - 1;
    showFields();
    if (!isPending || access === 'off') return;
    // Without a password the form waits for its button, so that a half-typed one is never sent.
    if (needsPassword && !fields.password.value) isPending = false;
    else read();
  },
};
