// Holds what every page needs to know about the cluster, and keeps it current.
import {samplesOf} from './figures.js';
import {ask} from './requests.js';

const HOUR = 3600e3;

export const known = {
  cluster: null, // the response of /api/cluster
  report: null, // the response of /api/problems
  histories: new Map(), // maps a broker to its samples of the last hour, oldest first
  brokersWithoutHistory: [],
  interval: 10000, // between samples
  hasLinks: false,
};

const hasIncident = (wanted, broker) =>
  known.report?.incidents.some(({kind, brokers}) => kind === wanted && brokers.includes(broker));

// The witnesses of a suspected broker have reported it as failed.
export const isSuspected = (broker) => hasIncident('broker-suspected', broker);
// A silent broker is registered, but does not respond to other brokers.
export const isSilent = (broker) => hasIncident('broker-silent', broker) || isSuspected(broker);
export const hasHungDisk = (broker) => hasIncident('disk-hangs', broker);
export const hasFailedDisk = (broker) => hasIncident('disk-failed', broker);

const FAILOVER_KINDS = [
  'broker-suspected',
  'disk-hangs',
  'contact-lost',
  'network-cut',
  'no-fast-failover',
  'broker-flapping',
  'recent-failover',
];

// Returns the problems that concern suspicions of the broker and failovers from it.
export const failoverFindingsOf = (broker) =>
  (known.report?.problems ?? []).filter(
    ({kind, subject}) => FAILOVER_KINDS.includes(kind) && subject === `broker ${broker}`,
  );

// Returns a map from a topic to the number of its partitions that have this kind of consequence.
export function affectedBy(wanted) {
  const affected = (known.report?.incidents ?? [])
    .flatMap(({consequences}) => consequences)
    .filter(({kind}) => kind === wanted)
    .flatMap(({topics}) => topics);
  const counts = new Map();
  for (const each of affected)
    counts.set(each.topic, (counts.get(each.topic) ?? 0) + each.affected);
  return counts;
}

// Reassignments are filling replicas of the broker, and it has no fault.
export const isOnlyCopying = (broker) =>
  hasIncident('reassignment', broker) &&
  known.report.incidents.every(
    ({kind, brokers}) => kind === 'reassignment' || !brokers.includes(broker),
  );

// Requests the samples that `known.histories` lacks, and adds them.
export async function updateHistories() {
  const {histories} = known;
  const newest = (broker) => histories.get(broker)?.at(-1)?.at_ms ?? 0;
  const after = Math.max(0, Math.max(...[...histories.keys()].map(newest)) - 6 * known.interval);
  let response = await ask('api/history', {after});
  // If a broker was unreachable for a while, its older samples are missing too.
  if (response.brokers.some(({broker, samples}) => samples.length > 0 && newest(broker) < after))
    response = await ask('api/history');
  for (const each of response.brokers) {
    const added = samplesOf(each).filter((sample) => sample.at_ms > newest(each.broker));
    histories.set(each.broker, [...(histories.get(each.broker) ?? []), ...added]);
  }
  const isRecent = (sample) => sample.at_ms > known.cluster.now_ms - HOUR;
  for (const [broker, samples] of histories) histories.set(broker, samples.filter(isRecent));
  known.interval = response.interval_ms;
  known.brokersWithoutHistory = response.missing_brokers;
}

let linksCheckedAt = 0;

// The check costs the broker nothing unless there are mirrors, so only then is it made less often.
export async function updateHasLinks() {
  if (known.hasLinks && Date.now() - linksCheckedAt < 60e3) return;
  known.hasLinks = (await ask('api/links', {lag: false, limit: 0})).links.length > 0;
  linksCheckedAt = Date.now();
}
