// The page of the links: for each link its source, its lag, its syncs and its mirrors.
import {addressOf, name, onPhone, quiet, topicLink, unknown} from './cells.js';
import {Loader, ask} from './requests.js';
import {Table, add, at, separated, show, showEach} from './rows.js';
import {bytesPerSecond, count, counted, duration} from './words.js';

const LAG_WARNING = 60e3; // as for the finding mirror-lag
const WARNINGS_SHOWN = 5;
// The CSS class for each state of a link or a mirror that is not ordinary.
const KINDS = {stopped: 'bad', stalled: 'poor', paused: 'poor', promoted: 'quiet'};
const SYNCS = {acls: 'ACLs', offsets: 'group offsets'};

let search = '';
let limit; // of the mirrors of each link, or undefined for the broker's default

const loader = new Loader(at('links-content'));

const stateOf = (state, text = state) => ({text, kind: `nowrap ${KINDS[state] ?? ''}`});

// `of` is a link or a mirror. A lag that is unknown is -1.
const recordsBehind = (of) => (of.lag_records < 0 ? unknown : count(of.lag_records));
function timeBehind({lag_records: records, lag_ms: ms}) {
  if (ms < 0 || (ms === 0 && records < 0)) return unknown;
  return {text: duration(ms / 1000), kind: ms > LAG_WARNING ? 'poor' : ''};
}
const lagFacts = (of) => [
  ['lag in records: ', recordsBehind(of)],
  ['lag in time: ', timeBehind(of)],
];
const isFetched = (state) => !['creating', 'promoting', 'promoted'].includes(state);

// Returns the text for the page of a mirror's topic.
export function mirrorNotice(link, mirror) {
  const facts = [stateOf(mirror.state), ...(isFetched(mirror.state) ? lagFacts(mirror) : [])];
  return [
    'This topic is a read-only mirror of ',
    name(mirror.source_topic),
    ' in link ',
    {...name(link.name), link: addressOf({links: mirror.topic})},
    ': ',
    separated(facts, ' · '),
    mirror.problem ? {text: mirror.problem, kind: 'name stall'} : '',
  ];
}

function mirrorRow(mirror) {
  const {topic, state, problem} = mirror;
  return {
    key: topic,
    kind: state === 'stopped' ? 'broken' : '',
    cells: [
      [topicLink(topic), onPhone(problem)],
      stateOf(state),
      count(mirror.partition_count),
      isFetched(state) ? recordsBehind(mirror) : '–',
      isFetched(state) ? timeBehind(mirror) : '–',
      name(problem),
    ],
  };
}

function factsOf(link) {
  const {source_servers: servers, throttle, prefix} = link.options;
  const states = Object.entries(link.states);
  const facts = [
    stateOf(link.state),
    ['source: ', name(servers), ' (cluster ', name(link.source_cluster_id), ')'],
    name(link.security),
    prefix && ['prefix: ', name(prefix)],
    throttle > 0 && `throttle: ${bytesPerSecond(throttle)} per broker`,
    ...(states.some(([state]) => isFetched(state)) ? lagFacts(link) : []),
  ];
  return separated(facts, ' · ');
}

function syncsOf({syncs}) {
  const ages = syncs.map(({name: sync, age_ms: age, error}) => ({
    text: `${SYNCS[sync] ?? sync} ${duration(age / 1000)}`,
    kind: error ? 'poor' : '',
  }));
  return ages.length > 0 ? ['Age of the syncs: ', separated(ages)] : '';
}

function notesOf({syncs, warnings}) {
  const omitted = warnings.length - WARNINGS_SHOWN;
  return [
    ...syncs
      .filter(({error}) => error)
      .map(({name: sync, error}) => `The link cannot copy ${SYNCS[sync] ?? sync}. ${error}`),
    ...warnings.slice(0, WARNINGS_SHOWN),
    ...(omitted > 0 ? [`“quokka link status” lists ${counted(omitted, 'more warning')}.`] : []),
  ];
}

function addParts(section) {
  const columns = [
    ['Topic'],
    ['State'],
    ['Partitions', 'number wide'],
    ['Lag', 'number'],
    ['Behind', 'number'],
    ['Problem', 'wide'],
  ];
  const table = new Table(section, '', columns, () => {
    limit = Math.max(limit ?? 0, table.limit);
    load();
  });
  const [facts, syncs] = [add(section, 'p', 'facts'), add(section, 'p', 'facts')];
  const notes = add(section, 'ul');
  table.note.before(facts, syncs, notes);
  return {heading: section.firstChild, facts, syncs, notes, table};
}

function fillLink(section, link) {
  const {heading, facts, syncs, notes, table} = (section.parts ??= addParts(section));
  show(heading, name(link.name));
  show(facts, factsOf(link));
  show(syncs, syncsOf(link));
  const items = notesOf(link).map((text, key) => ({key, text}));
  showEach(notes, 'li', items, (item, {text}) => {
    item.className = 'box warning';
    show(item, name(text));
  });
  const states = Object.entries(link.states).map(([state, n]) =>
    stateOf(state, `${count(n)} ${state}`),
  );
  table.show(link.mirrors.map(mirrorRow), {
    total: link.mirrors_total,
    empty: states.length > 0 ? 'No mirror matches.' : 'The link has no mirrors.',
    note: states.length > 0 && ['Topics: ', separated(states)],
  });
}

function load() {
  return loader.load(ask('api/links', {search, limit}), ({links}) => {
    show(at('links-none'), links.length === 0 ? quiet('The cluster has no links.') : '');
    const items = links.map((link) => ({key: link.name, ...link}));
    showEach(at('links-list'), 'section', items, fillLink);
  });
}

at('links-search').addEventListener('input', ({target}) => {
  search = target.value.trim();
  history.replaceState(null, '', addressOf({links: search}));
  load();
});

export const linksPage = {
  place: at('links-page'),
  title: () => 'Links',

  open(address) {
    search = at('links-search').value = address.get('links');
    loader.clear();
  },

  refresh: load,
};
