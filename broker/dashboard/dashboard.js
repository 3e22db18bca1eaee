// Chooses the page from the URL fragment, and refreshes it every few seconds.
//
//   #search=orders    the overview        #group=billing    a consumer group
//   #topic=orders     a topic             #broker=2         a broker
//   #balance          the balancer        #links=orders     the links, and their matching mirrors
//
// A page is an object {place, open(address), title(), refresh(histories)}. `histories` is a promise
// that settles when known.js has the latest samples.
import {balancePage} from './balance_page.js';
import {brokerPage} from './broker_page.js';
import {addressOf, name} from './cells.js';
import {groupPage} from './group_page.js';
import {showHealth} from './health.js';
import {known, updateHasLinks, updateHistories} from './known.js';
import {linksPage} from './links_page.js';
import {overviewPage} from './overview_page.js';
import {RequestFailed, ask} from './requests.js';
import {at, show} from './rows.js';
import {topicPage} from './topic_page.js';

const INTERVAL = 5000;
const INTERVAL_AFTER_CHANGE = 500;
const PAGES = {
  topic: topicPage,
  group: groupPage,
  broker: brokerPage,
  balance: balancePage,
  links: linksPage,
};

let page = overviewPage;
let heardAt = null; // the last time that the broker responded
let hasFailed = false; // the last request for /api/cluster got no response
let reportFailure = ''; // why the last request for /api/problems failed
let visibleSince = Date.now(); // a hidden page does not poll
let round = 0; // counts the calls of refresh()
let timer = null;
let overviewScroll = 0; // restored when the user returns from another page

function updateHealth() {
  const isOverdue = Date.now() - Math.max(heardAt, visibleSince) > 3 * INTERVAL;
  showHealth({
    isOverview: page === overviewPage,
    pageTitle: page.title(),
    isSilent: hasFailed || (isOverdue && !document.hidden),
    heardAt,
    reportFailure,
  });
}

// Returns the message of a failed request, or '' if it succeeded.
async function failureOf(request) {
  try {
    await request;
    return '';
  } catch (error) {
    if (!(error instanceof RequestFailed)) throw error;
    return error.message;
  }
}

async function askCluster() {
  known.cluster = await ask('api/cluster');
  heardAt = Date.now();
  const {version, cluster_id: id, broker} = known.cluster;
  show(at('version'), version);
  show(at('place'), [{text: 'cluster ', kind: 'wide'}, name(id), `, served by broker ${broker}`]);
}

async function askReport() {
  reportFailure = await failureOf(ask('api/problems').then((report) => (known.report = report)));
  page.reportChanged?.();
  updateHealth();
}

async function askLinks() {
  await failureOf(updateHasLinks());
  at('links-entry').hidden = !known.hasLinks;
}

const incidentTitles = () => (known.report?.incidents ?? []).map(({title}) => title).join();

async function refresh() {
  if (document.hidden) return;
  const thisRound = ++round;
  clearTimeout(timer);
  const titlesBefore = incidentTitles();
  try {
    hasFailed = Boolean(await failureOf(askCluster()));
    if (hasFailed || thisRound !== round) return;
    const histories = updateHistories();
    await Promise.all([askReport(), askLinks(), failureOf(histories), page.refresh(histories)]);
  } finally {
    updateHealth();
    // The tables may have been read just before the change that the headline reports.
    const delay = incidentTitles() === titlesBefore ? INTERVAL : INTERVAL_AFTER_CHANGE;
    if (thisRound === round) timer = setTimeout(refresh, delay);
  }
}

function navigate() {
  const address = new URLSearchParams(location.hash.slice(1));
  const before = page;
  if (before === overviewPage) overviewScroll = window.scrollY;
  page = PAGES[Object.keys(PAGES).find((key) => address.has(key))] ?? overviewPage;
  for (const each of [overviewPage, ...Object.values(PAGES)]) each.place.hidden = each !== page;
  const search = address.get('search') ?? '';
  if (at('search').value.trim() !== search) at('search').value = search;
  page.open(address);
  updateHealth();
  if (page !== before) window.scrollTo(0, page === overviewPage && !search ? overviewScroll : 0);
  refresh();
}

at('search').addEventListener('input', ({target}) => {
  const search = target.value.trim();
  const address = search ? addressOf({search}) : '#';
  // Typing adds one entry to the browser's history at most, and does not poll the whole cluster.
  if (page !== overviewPage) return location.assign(address);
  history.replaceState(null, '', address);
  overviewPage.search(search);
});
document.addEventListener('visibilitychange', () => {
  visibleSince = Date.now();
  refresh();
});
history.scrollRestoration = 'manual';
window.addEventListener('hashchange', navigate);
setInterval(updateHealth, 1000);
navigate();
