// Turns the response of /api/problems into findings, the most severe first. A finding is
// {key, severity, title, since_ms, cause, advice, effects}. An effect is {key, severity, text,
// items, total}: a sentence and a list of the topics or subjects that it applies to.
import {brokerLink, groupLink, name, topicLink} from './cells.js';
import {withQuery} from './requests.js';
import {separated} from './rows.js';
import {count} from './words.js';

const SEVERITIES = ['error', 'warning', 'notice'];

const TITLES = {
  'authentication-fails': 'Brokers cannot authenticate to each other',
  'broker-flapping': 'A broker is on probation',
  'client-load': 'A client keeps a broker busy',
  'client-refused': 'Rejected requests',
  'client-throttled': 'Quota exceeded',
  clock: 'Clock skew',
  'contact-lost': 'One broker has lost contact with another',
  'disk-filling': 'A disk is filling up',
  'disk-full': 'A disk is full',
  'file-limit': 'Few file descriptors left',
  'group-behind': 'Consumer lag',
  'network-cut': 'The network between brokers is cut',
  'broker-isolated': 'A broker is isolated',
  'control-plane-cut': 'A control plane listener is unreachable',
  'group-rebalances-often': 'Frequent rebalances',
  'group-rebalancing': 'Rebalance in progress',
  'link-diverged': 'The source has records that this cluster lacks',
  'link-incomplete': 'A link is incomplete',
  'link-offsets': 'A group is in use in both clusters',
  'link-split': 'The source still takes writes',
  'link-sync': 'A sync of a link fails',
  'log-not-cleaned': 'Compaction has stopped',
  'mirror-lag': 'A mirror is behind its source',
  'mirror-paused': 'A mirror is paused',
  'mirror-stalled': 'A mirror makes no progress',
  'mirror-stopped': 'A mirror has stopped',
  'no-fast-failover': 'Failover waits for the ZooKeeper session timeout',
  'recent-failover': 'Failover in the last hour',
  'registration-lost': 'A broker has lost its registration',
  'remote-store-unavailable': 'Remote storage is unavailable',
  'remote-store-full': 'Remote storage is full',
  'remote-conflict': 'Tiered storage has stopped to protect records',
  'remote-records-set-aside': 'Remote records have left the log',
  'remote-topic-deletion-fails': 'The objects of a deleted topic stay',
  'remote-disk-filling': 'A disk is filling up',
  'remote-producers-throttled': 'Producers outrun the uploads',
  'remote-manifest-awaited': 'A leader waits for remote storage',
  'remote-task-fails': 'Tiered storage fails',
  'remote-reads-fail': 'Reads from remote storage fail',
  'remote-uploads-behind': 'Uploads are behind',
  'remote-uploads-paused': 'Uploads are paused',
  'broker-without-tiering': 'A broker lacks tiered storage',
  'queue-dead-letters-fail': 'Dead letters cannot be written',
  'queue-discards': 'A queue gives up records',
  'queue-lock-limit': 'A queue is at its lock limit',
  'queue-not-offered': 'Not offered',
  'queue-redelivers': 'A queue keeps redelivering',
  'queue-state-unavailable': 'The state of a queue is unavailable',
  'restore-awaits-brokers': 'A restore of ZooKeeper waits for brokers',
  'restore-config-unreadable': 'A config cannot be read after a restore of ZooKeeper',
  'restore-unconfirmed': 'A restore of ZooKeeper needs confirmation',
  'restore-plan-pending': 'The effects of confirming the restore are not known yet',
  'retention-paused': 'Retention waits for an absent broker',
  'restore-would-delete': 'Confirming the restore would delete data',
  'retention-held-by-timestamp': 'Retention is blocked',
  'share-session-limit': 'Too many share sessions',
  'standby-not-ready': 'The standby is not ready',
  'stray-directory': 'Records were set aside',
  'topic-fenced': 'A topic is fenced',
  'topic-not-deleted': 'Topic deletion is pending',
  'transaction-hanging': 'Hanging transaction',
  'transaction-open': 'Long transaction',
  'unassigned-log': 'A log belongs to no replica',
};

const isAboutLink = (kind) => /^(link-|mirror-|standby-|topic-fenced)/.test(kind);

function subjectLink({kind, subject}) {
  if (/^(group|queue)-/.test(kind) && subject.startsWith('group '))
    return groupLink(subject.replace(/^group /, ''));
  if (isAboutLink(kind)) {
    const isTopic = subject.startsWith('topic ');
    return isTopic ? topicLink(subject.replace(/^topic /, '')) : {...name(subject), link: '#links'};
  }
  const broker = /^broker (\d+)$/.exec(subject);
  if (broker) return brokerLink(broker[1], subject);
  const partition = kind !== 'topic-not-deleted' && /^([\w.-]+)-\d+$/.exec(subject);
  return partition ? {...topicLink(partition[1]), text: subject} : name(subject);
}

function affectedTopic({topic, affected, partitions}) {
  const share = affected === partitions ? 'all' : `${count(affected)} of ${count(partitions)}`;
  return [topicLink(topic), {text: `\u00a0(${share})`, kind: 'quiet nowrap'}];
}

function ofIncident({kind, brokers, consequences, advice, ...rest}) {
  const offline = consequences.find((each) => each.kind === 'offline')?.topics[0].topic;
  const links = brokers.slice(0, 5).map((id) => brokerLink(id, `Broker ${id}`));
  if (kind === 'reassignment') links.unshift({text: 'Moves of the balancer', link: '#balance'});
  if (offline)
    links.push({
      text: 'If the replicas are lost',
      link: withQuery('explain', {topic: offline}),
    });
  return {
    ...rest,
    key: kind,
    advice: [advice, links.map((link) => [' · ', {...link, kind: 'nowrap'}])],
    effects: consequences.map((each) => ({
      key: each.kind,
      severity: each.severity,
      text: `${each.text}:`,
      items: each.topics.map(affectedTopic),
      total: each.topics_total,
    })),
  };
}

// `problems` have the same kind and severity.
function ofProblems(problems) {
  const [first] = problems;
  const {kind, severity, subject} = first;
  const others = problems.length - 1;
  const title = `${TITLES[kind] ?? kind}: ${subject}${others ? ` and ${count(others)} more` : ''}`;
  const commands = isAboutLink(kind) && {text: 'Commands', link: '#links'};
  const items = problems.map((each) => [
    subjectLink(each),
    `: ${each.cause}`,
    each.advice === first.advice ? '' : ` ${each.advice}`,
  ]);
  return {
    key: `${severity} ${kind}`,
    severity,
    title,
    since_ms: others ? null : first.since_ms,
    cause: '',
    advice: separated([first.advice, commands], ' · '),
    effects: [{key: kind, text: '', items, total: items.length, isList: true}],
  };
}

// `known` is the object of known.js.
export function findingsOf(known) {
  const {incidents, problems} = known.report;
  const alike = new Map();
  const separate = problems.filter((problem) => !problem.is_part_of_incident);
  // If the source is lost, the stalled mirrors make a better headline than the failing syncs.
  separate.sort((a, b) => (a.kind === 'link-sync') - (b.kind === 'link-sync'));
  for (const each of separate) {
    const key = `${each.severity} ${each.kind}`;
    if (!alike.has(key)) alike.set(key, []);
    alike.get(key).push(each);
  }
  return [...incidents.map(ofIncident), ...[...alike.values()].map(ofProblems)]
    .sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
}
