// The texts that several pages show in the same way: links, states and incomplete figures.
import {failoverFindingsOf, isOnlyCopying, isSilent, isSuspected} from './known.js';
import {separated} from './rows.js';
import {bytes, count, counted, duration} from './words.js';

// Returns the address of a view, such as '#topic=orders&view=records'.
export const addressOf = (parameters) =>
  `#${new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== undefined))}`;

export const name = (text) => ({text, kind: 'name'});
export const quiet = (text) => ({text, kind: 'quiet'});
// A second line in a cell, for what a phone has no column for.
export const onPhone = (text) => ({text, kind: 'narrow quiet name'});
export const topicLink = (topic) => ({...name(topic), link: addressOf({topic})});
export const groupLink = (group) => ({...name(group || '(empty name)'), link: addressOf({group})});
export const brokerLink = (broker, text = String(broker)) => ({text, link: addressOf({broker})});

export const unknown = {text: 'unknown', kind: 'poor'};
export const orUnknown = (value, format) => (value === null ? unknown : format(value));

// Marks a figure that lacks some partitions as a lower bound.
export function atLeast(value, format, isIncomplete) {
  if (value === null || (isIncomplete && value === 0)) return unknown;
  if (!isIncomplete) return format(value);
  return {text: `≥ ${format(value)}`, kind: 'poor', title: 'This figure is incomplete.'};
}

// `of` is a group, or one of its topics or partitions. A group that has not committed has no lag.
const lagFigure = (value, format, isIncomplete) =>
  value === null && !isIncomplete ? '–' : atLeast(value, format, isIncomplete);
export const lagOf = (of) => lagFigure(of.lag, count, of.is_incomplete);
export const behindOf = (of) =>
  lagFigure(of.lag_seconds, (seconds) => (seconds ? duration(seconds) : '0'), of.is_incomplete);

export function groupState({state, coordinator, is_stale: isStale}) {
  if (coordinator === null || isSilent(coordinator)) return {text: 'no coordinator', kind: 'bad'};
  if (isStale) return {text: `${state} (last known)`, kind: 'poor'};
  return {text: state, kind: ['Stable', 'Empty'].includes(state) ? '' : 'poor'};
}

// Returns how a broker has failed, or ''.
export function brokerFailure(broker, isLive) {
  if (!isLive) return 'down';
  if (isSuspected(broker)) return 'suspected';
  return isSilent(broker) ? 'not responding' : '';
}

// Returns the remarks about a broker's state. Their tooltips have the evidence and the witnesses.
export function brokerRemarks(broker, isLive) {
  const causeOf = (wanted) => failoverFindingsOf(broker).find(({kind}) => kind === wanted)?.cause;
  const failure = brokerFailure(broker, isLive);
  const [lostContact, probation] = ['contact-lost', 'broker-flapping'].map(causeOf);
  const cut = causeOf('network-cut');
  return [
    failure && {text: failure, kind: 'bad', title: causeOf('broker-suspected')},
    lostContact && {text: 'reported by one witness', kind: 'poor', title: lostContact},
    cut && {text: 'cannot reach other brokers', kind: 'bad', title: cut},
    probation && {text: 'on probation', kind: 'poor', title: probation},
  ];
}

// Returns the addresses of an entry of /api/cluster, which are the last known ones if it is down.
export const addressesOf = (broker) => broker?.addresses ?? broker?.last_addresses ?? [];

// A cell with a group's link. `group` is an entry of /api/groups.
export function groupCell(group) {
  const state = groupState(group);
  const text = state.text + (group.members === null ? '' : `, ${counted(group.members, 'member')}`);
  const type = group.is_share ? [' ', {text: 'share group', kind: 'quiet nowrap'}] : '';
  return [groupLink(group.group), type, {text, kind: `narrow ${state.kind || 'quiet'}`}];
}

// The words and the CSS class for the state of a partition, the worst state first.
export const PARTITION_STATES = {
  offline: {text: 'offline', kind: 'bad'},
  'leader-silent': {text: 'unreachable', kind: 'bad'},
  'under-min-isr': {text: 'rejecting acks=all', kind: 'bad'},
  'follower-silent': {text: 'delaying acks=all', kind: 'poor'},
  'under-replicated': {text: 'under-replicated', kind: 'poor'},
  copying: quiet('being copied'),
  'in-sync': quiet('in sync'),
};

// Summarizes a topic. `counts` maps states to numbers of partitions.
export function topicState(counts) {
  const found = Object.entries(PARTITION_STATES)
    .filter(([state]) => counts[state] > 0 && state !== 'in-sync')
    .map(([state, {text, kind}]) => ({text: `${count(counts[state])} ${text}`, kind}));
  return found.length > 0 ? separated(found) : [PARTITION_STATES['in-sync']];
}

// A broker's replicas that are not in the ISR are no fault while reassignments are filling them.
export function outOfSyncCell(broker, replicas) {
  if (!replicas) return '0';
  if (isOnlyCopying(broker)) return quiet(`${count(replicas)} copying`);
  return {text: count(replicas), kind: 'poor'};
}

export const DISK_FULL_PERCENT = 95;
export const usedPercent = (all, free) => Math.round(100 * (1 - free / all));

export function diskUsage(all, free) {
  if (!all) return '–';
  const used = usedPercent(all, free);
  return {
    text: `${used} %`,
    kind: used >= DISK_FULL_PERCENT ? 'bad' : used >= 85 ? 'poor' : '',
    title: `${bytes(free)} of ${bytes(all)} are free`,
  };
}
