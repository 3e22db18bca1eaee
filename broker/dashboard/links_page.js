// The page of the links: for each link the cluster's role, the protection, mirrors and commands.
import {addressOf, name, onPhone, quiet, topicLink, unknown} from './cells.js';
import {HistoryPlots, LINK_PLOTS} from './history_plots.js';
import {commandsOf} from './link_commands.js';
import {Loader, RequestFailed, ask} from './requests.js';
import {Table, add, at, separated, show, showEach} from './rows.js';
import {bytesPerSecond, count, counted, duration, listed} from './words.js';

const WARNINGS_SHOWN = 5;
// The CSS class for each state of a link or a mirror that is not ordinary.
const KINDS = {stopped: 'bad', stalled: 'poor', paused: 'poor', promoted: 'quiet'};
const SYNCS = {acls: 'ACLs', offsets: 'group offsets'};

let search = '';
let limit; // of the mirrors of each link, or undefined for the broker's default

const loader = new Loader(at('links-content'));
const plots = new HistoryPlots(at('links-plots'), LINK_PLOTS);

// Requests /api/links. If the controller does not respond, it returns the stored links, each with a
// `failure`. Their lag and protection are unknown.
export async function askLinks(parameters) {
  try {
    return (await ask('api/links', parameters)).links;
  } catch (error) {
    if (!(error instanceof RequestFailed)) throw error;
    const {links} = await ask('api/links', {...parameters, lag: false});
    return links.map((link) => ({...link, failure: `The protection is unknown. ${error.message}`}));
  }
}

const stateOf = (state, text = state) => ({text, kind: `nowrap ${KINDS[state] ?? ''}`});

// `of` is a link or a mirror. A lag that is unknown is -1.
const recordsBehind = (of) => (of.lag_records < 0 ? unknown : count(of.lag_records));
const timeBehind = (of) => (of.lag_ms < 0 ? unknown : duration(of.lag_ms / 1000));
const lagFacts = (of) => [
  ['lag in records: ', recordsBehind(of)],
  ['lag in time: ', timeBehind(of)],
];
const isFetched = (state) => !['creating', 'promoting', 'promoted'].includes(state);

const problemOf = ({state, problem, protection}) =>
  state === 'promoted' ? '' : problem || protection.reason;
const completeAsOf = ({protection: {age_ms: age}}) =>
  age < 0 ? unknown : `${duration(age / 1000)} ago`;

// Only the controller's report decides this, because a small lag proves nothing.
function protectionOf(link, mirror) {
  if (link.failure) return {text: 'protection unknown', kind: 'poor'};
  const isProtected = mirror ? mirror.protection.risk === 'none' : link.is_protected;
  return isProtected ? {text: 'protected', kind: 'good'} : {text: 'not protected', kind: 'bad'};
}

// Returns the roles of this cluster in a link. It has several if only some topics have moved.
export function rolesOf(link) {
  const role = (text) => ({text, kind: 'role'});
  const source = name(link.options.source_servers);
  const [mirrors, fenced] = [link.mirrored_topics.length, link.fenced_topics.length];
  const isStandby = mirrors > 0 || ['active', 'paused'].includes(link.state);
  const {promoted} = link.states;
  const isSplit = link.gaps.some(({kind}) => kind === 'link-split');
  const roles = [
    isStandby && [role('Standby'), ' of ', source, ` with ${counted(mirrors, 'read-only mirror')}`],
    isStandby && protectionOf(link),
    promoted && [role('Promoted'), `: ${counted(promoted, 'topic')} from `, source],
    isSplit && {text: 'the source still takes writes', kind: 'bad'},
    fenced && [role('Fenced'), `: ${counted(fenced, 'read-only topic')}`],
  ];
  return roles.some(Boolean) ? separated(roles, ' · ') : quiet('No topics');
}

// Returns {severity, text} for the page of a topic that the link mirrors or has fenced.
export function readOnlyNotice(link, topic) {
  const linkName = {...name(link.name), link: addressOf({links: topic})};
  if (link.fenced_topics.includes(topic))
    return {severity: '', text: ['Link ', linkName, ' has fenced this topic, so it is read-only.']};
  const [mirror] = link.mirrors;
  const {state, protection} = mirror;
  const facts = [
    protectionOf(link, mirror),
    stateOf(state),
    ...(isFetched(state) ? [...lagFacts(mirror), ['complete as of: ', completeAsOf(mirror)]] : []),
  ];
  return {
    severity: {none: '', stopped: 'error'}[protection.risk] ?? 'warning',
    text: [
      ['This topic is a read-only mirror of ', name(mirror.source_topic), ' in link ', linkName],
      [': ', separated(facts, ' · ')],
      {text: link.failure ?? problemOf(mirror), kind: 'name stall'},
    ],
  };
}

function mirrorRow(link, mirror) {
  const {topic, state} = mirror;
  return {
    key: topic,
    kind: state === 'stopped' ? 'broken' : '',
    cells: [
      [topicLink(topic), onPhone(problemOf(mirror))],
      separated([stateOf(state), state !== 'promoted' && protectionOf(link, mirror)]),
      count(mirror.partition_count),
      ...[recordsBehind, timeBehind, completeAsOf].map((of) =>
        isFetched(state) ? of(mirror) : '–',
      ),
      name(problemOf(mirror)),
    ],
  };
}

function factsOf(link) {
  const {source_servers: servers, throttle, prefix} = link.options;
  if (!servers) return '';
  const states = Object.entries(link.states);
  const facts = [
    stateOf(link.state),
    ['source cluster: ', name(link.source_cluster_id)],
    name(link.security),
    prefix && ['prefix: ', name(prefix)],
    throttle > 0 && `throttle: ${bytesPerSecond(throttle)} per broker`,
    ...(states.some(([state]) => isFetched(state)) ? lagFacts(link) : []),
  ];
  return separated(facts, ' · ');
}

function syncsOf({syncs}) {
  const ages = syncs.map(({name: sync, age_ms: age, error, has_succeeded: hasSucceeded}) => ({
    text: `${SYNCS[sync] ?? sync} ${hasSucceeded ? duration(age / 1000) : 'unknown'}`,
    kind: error || !hasSucceeded ? 'poor' : '',
  }));
  return ages.length > 0 ? ['Age of the syncs: ', separated(ages)] : '';
}

// Returns [{kind, text}], where `kind` is a severity.
function notesOf({failure, gaps, warnings, moved_groups: moved, fenced_topics: fenced}) {
  const causesOf = (wanted) => gaps.filter(({kind}) => kind === wanted).map(({cause}) => cause);
  const errors = new Set(causesOf('link-split'));
  // The warnings repeat all gaps but those of the syncs.
  const all = [...new Set([...errors, ...causesOf('link-sync'), ...warnings])];
  const omitted = all.length - WARNINGS_SHOWN;
  const problems = [
    failure,
    ...all.slice(0, WARNINGS_SHOWN),
    omitted > 0 && `“quokka link status” lists ${counted(omitted, 'more warning')}.`,
  ];
  const notices = [
    fenced.length > 0 &&
      `These topics are fenced, and reject writes: ${listed(fenced)}. The dashboard of the ` +
        'promoted cluster has the command that makes them mirrors.',
    moved.length > 0 && `These groups keep the offsets that they committed here: ${listed(moved)}.`,
  ];
  return [
    ...problems.map((text) => ({text, kind: errors.has(text) ? 'error' : 'warning'})),
    ...notices.map((text) => ({text, kind: 'notice'})),
  ].filter(({text}) => text);
}

function fillCommand(item, {purpose, text}) {
  const [label, line] = item.firstChild ? item.children : [add(item, 'p'), add(item, 'pre')];
  show(label, `${purpose}:`);
  show(line, text);
}

function addParts(section) {
  const columns = [
    ['Topic'],
    ['State'],
    ['Partitions', 'number wide'],
    ['Lag', 'number'],
    ['Behind', 'number wide'],
    ['Complete as of', 'number wide'],
    ['Problem', 'wide'],
  ];
  const table = new Table(section, '', columns, () => {
    limit = Math.max(limit ?? 0, table.limit);
    load();
  });
  const [roles, facts, syncs] = ['', 'facts', 'facts'].map((kind) => add(section, 'p', kind));
  const notes = add(section, 'ul');
  table.note.before(roles, facts, syncs, notes);
  add(section, 'h3').textContent = 'Commands';
  add(section, 'p', 'quiet').textContent =
    'A change only shows its plan until you add --execute. With TLS or SASL, add ' +
    '--command-config, and for reverse also --source-config.';
  const commands = add(section, 'ul', 'commands');
  return {heading: section.firstChild, roles, facts, syncs, notes, table, commands};
}

function fillLink(section, link) {
  section.parts ??= addParts(section);
  const {heading, roles, facts, syncs, notes, table, commands} = section.parts;
  show(heading, name(`Link ${link.name}`));
  show(roles, rolesOf(link));
  show(facts, factsOf(link));
  show(syncs, syncsOf(link));
  showEach(commands, 'li', commandsOf(link), fillCommand);
  const items = notesOf(link).map((note, key) => ({key, ...note}));
  showEach(notes, 'li', items, (item, {kind, text}) => {
    item.className = `box ${kind}`;
    show(item, name(text));
  });
  const states = Object.entries(link.states).map(([state, n]) =>
    stateOf(state, `${count(n)} ${state}`),
  );
  const rows = link.mirrors.map((mirror) => mirrorRow(link, mirror));
  table.show(rows, {
    total: link.mirrors_total,
    empty: states.length > 0 && 'No mirror matches.',
    note: states.length > 0 && ['Topics: ', separated(states)],
  });
}

function load() {
  return loader.load(askLinks({search, limit}), (links) => {
    at('links-history').hidden = links.every((link) => link.mirrored_topics.length === 0);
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

  refresh: (histories) => Promise.all([load(), plots.refresh(histories)]),
};
