// Shows the health of the cluster. The headline names the most severe cause, and the other findings
// follow it on the overview. Other pages show only the headline.
import {findingsOf} from './findings.js';
import {known} from './known.js';
import {add, at, separated, show, showEach} from './rows.js';
import {clockWithSeconds, count, counted, duration, listed} from './words.js';

const FINDINGS_SHOWN = 4;
// The number of items that an effect shows until it is expanded.
const TOPICS_SHOWN = {error: 30, warning: 8, notice: 4};
const PROBLEMS_SHOWN = 3;

const expanded = new Set(); // the keys of effects that show all items, and 'findings'
let shownLast = null; // the argument of the last call of showHealth

function expand(key) {
  expanded.add(key);
  showHealth(shownLast);
}

function fillEffect(place, effect, key) {
  if (!place.firstChild) {
    add(place, 'span', 'effect');
    add(place, effect.isList ? 'ul' : 'span', 'items');
    const button = add(place, 'button', 'link');
    button.type = 'button';
    button.addEventListener('click', () => expand(place.effectKey));
  }
  place.effectKey = key;
  place.className = effect.severity ?? '';
  const [text, list, more] = place.children;
  const limit = effect.isList ? PROBLEMS_SHOWN : TOPICS_SHOWN[effect.severity];
  const items = expanded.has(key) ? effect.items : effect.items.slice(0, limit);
  show(text, effect.text);
  more.hidden = items.length === effect.items.length;
  more.textContent = `Show ${count(effect.total - items.length)} more`;
  const omitted = more.hidden ? effect.total - items.length : 0;
  if (effect.isList) {
    const rows = items.map((item, i) => ({key: i, item}));
    showEach(list, 'li', rows, (row, {item}) => show(row, item));
  } else {
    show(list, [' ', separated(items), omitted ? ` and ${count(omitted)} more` : '', ' ']);
  }
}

function fillDetails(place, {key, cause, advice, effects}) {
  const [causePlace, effectsPlace, advicePlace] = place.firstChild
    ? place.children
    : [add(place, 'p', 'cause'), add(place, 'ul', 'effects'), add(place, 'p', 'advice')];
  show(causePlace, cause);
  showEach(effectsPlace, 'li', effects, (item, each) =>
    fillEffect(item, each, `${key} ${each.key}`),
  );
  show(advicePlace, advice);
}

function titleOf({title, since_ms: since}) {
  if (since === null) return title;
  const age = duration(Math.max(0, known.cluster.now_ms - since) / 1000);
  return [title, '\u2002', {text: `since ${clockWithSeconds(since)} (${age})`, kind: 'age'}];
}

function fillFinding(item, finding) {
  const [title, details] = item.firstChild ? item.children : [add(item, 'h3'), add(item, 'div')];
  item.className = `box ${finding.severity}`;
  show(title, [{text: finding.severity, kind: 'severity'}, ' ', titleOf(finding)]);
  fillDetails(details, finding);
}

const headline = (severity, title, cause = '', advice = '') => ({
  key: 'headline',
  severity,
  title,
  since_ms: null,
  cause,
  advice,
  effects: [],
});

// Returns the finding for the headline, followed by the others. A page that cannot find out how the
// cluster is doing must never call it healthy.
function findings({isSilent, heardAt, reportFailure}) {
  const unknown = 'The state of the cluster is unknown';
  if (isSilent) {
    const who = known.cluster ? `Broker ${known.cluster.broker}` : 'The broker';
    const cause = heardAt
      ? `${who}, which serves this page, has not responded since ${clockWithSeconds(heardAt)}. ` +
        'The figures below are from that time.'
      : `${who} does not respond.`;
    const others = (known.cluster?.brokers ?? []).filter(
      (each) => each.is_live && each.broker !== known.cluster.broker,
    );
    const hosts = [...new Set(others.flatMap(({addresses}) => addresses.map(({host}) => host)))];
    const where = hosts.length > 0 ? ` They run on ${listed(hosts, 5)}.` : '';
    const advice = `Open the dashboard of another broker.${where} This page keeps retrying.`;
    return [headline('error', unknown, cause, advice)];
  }
  if (reportFailure) return [headline('error', unknown, reportFailure)];
  if (!known.cluster || !known.report) return [headline('', 'Loading')];
  const all = findingsOf(known);
  const isHealthy = all.every(({severity}) => severity === 'notice');
  return isHealthy ? [headline('healthy', 'The cluster is healthy'), ...all] : all;
}

// `state` is {isOverview, pageTitle, isSilent, heardAt, reportFailure}.
export function showHealth(state) {
  shownLast = state;
  const [first, ...others] = findings(state);
  const isBad = ['error', 'warning'].includes(first.severity);
  const isBrief = !state.isOverview && !state.isSilent;
  at('health').className = `box ${first.severity} ${isBrief ? 'brief' : ''}`;
  at('health').hidden = isBrief && !isBad;
  const further = others.filter(({severity}) => severity !== 'notice').length;
  const link = further ? `Details and ${counted(further, 'more problem')}` : 'Details';
  show(at('verdict'), [
    titleOf(first),
    isBrief ? ['\u2002', {text: link, link: '#', kind: 'age'}] : '',
  ]);
  at('headline-details').hidden = isBrief;
  fillDetails(at('headline-details'), first);
  document.title = [isBad && first.title, state.pageTitle, 'Quokka'].filter(Boolean).join(' – ');
  document.body.classList.toggle('stale', state.isSilent);

  // Errors are never hidden behind the button.
  const shown = others.filter(
    ({severity}, i) => severity === 'error' || i < FINDINGS_SHOWN || expanded.has('findings'),
  );
  showEach(at('findings'), 'li', shown, fillFinding);
  at('more-findings').hidden = shown.length === others.length;
  at('more-findings').textContent = `Show ${count(others.length - shown.length)} more`;
}

at('more-findings').addEventListener('click', () => expand('findings'));
