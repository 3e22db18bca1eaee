// The plots of the last hour, for the whole cluster or for one broker.
import {together} from './figures.js';
import {known} from './known.js';
import {Plots} from './plots.js';
import {Loader} from './requests.js';
import {separated, show} from './rows.js';
import {
  amount,
  bytes,
  bytesPerSecond,
  duration,
  listed,
  milliseconds,
  percent,
  perSecond,
} from './words.js';

const latency = (title, column) => ({
  title,
  format: milliseconds,
  tick: milliseconds,
  leastTop: 3,
  lines: [
    {column: `${column}_p50`, name: 'median', tone: 'first'},
    {column: `${column}_p99`, name: 'p99', tone: 'second'},
  ],
});

const PLOTS = [
  {
    title: 'Records in',
    format: perSecond,
    tick: amount,
    leastTop: 3,
    lines: [{column: 'records_in', name: '', tone: 'first'}],
  },
  {
    title: 'Traffic',
    format: bytesPerSecond,
    tick: bytes,
    leastTop: 3000,
    lines: [
      {column: 'bytes_in', name: 'in', tone: 'first'},
      {column: 'bytes_out', name: 'out', tone: 'second'},
    ],
  },
  {
    title: 'Requests',
    format: perSecond,
    tick: amount,
    leastTop: 3,
    lines: [
      {column: 'failed_produce_requests', name: 'failed produce', tone: 'failed'},
      {column: 'throttled_requests', name: 'throttled', tone: 'first'},
    ],
  },
  latency('Produce time', 'produce_ms'),
  latency('Fetch time', 'fetch_ms'),
  {
    title: 'CPU',
    format: percent,
    tick: percent,
    leastTop: 30,
    lines: [
      {column: 'cpu_percent', name: '', tone: 'first'},
      {column: 'memory_bytes', name: 'memory', format: bytes},
    ],
  },
];

// They cover all links. A line has a gap while the value of one mirror is unknown.
export const LINK_PLOTS = [
  {
    title: 'Mirrored traffic',
    format: bytesPerSecond,
    tick: bytes,
    leastTop: 3000,
    lines: [{column: 'mirrored_bytes_in', name: '', tone: 'first'}],
  },
  {
    title: 'Lag of the mirrors in records',
    format: amount,
    tick: amount,
    leastTop: 3,
    lines: [{column: 'mirror_lag_records', name: '', tone: 'first', absent: 'unknown'}],
  },
  {
    title: 'Age of the recovery point',
    format: duration,
    tick: (seconds) => `${amount(seconds)} s`,
    leastTop: 15,
    lines: [{column: 'recovery_point_seconds', name: '', tone: 'first', absent: 'unknown'}],
  },
];

const brokersText = (ids) => `${ids.length === 1 ? 'broker' : 'brokers'} ${listed(ids)}`;

export class HistoryPlots {
  constructor(section, plots = PLOTS) {
    this.note = section.querySelector('p');
    this.plots = new Plots(section.querySelector('.plots'), plots);
    this.hasTimes = plots === PLOTS;
    this.loader = new Loader(section);
  }

  // Shows `broker`, or all brokers if it is undefined, once the promise `histories` has settled.
  refresh(histories, broker) {
    return this.loader.load(histories, () => this.#show(broker));
  }

  #show(broker) {
    const isWanted = (id) => broker === undefined || id === broker;
    const histories = new Map([...known.histories].filter(([id]) => isWanted(id)));
    const samples = together(histories, known.interval);
    this.plots.update(samples, known.cluster.now_ms, known.interval);
    const missing = known.brokersWithoutHistory.filter(
      (id) => isWanted(id) && !histories.get(id)?.length,
    );
    const absent = [...new Set(samples.flatMap((sample) => sample.absent))].sort((a, b) => a - b);
    const notes = [
      missing.length > 0 && {
        text: `The plots are incomplete: there are no figures of ${brokersText(missing)}.`,
        kind: 'poor',
      },
      absent.length > 0 && `In the grey periods, ${brokersText(absent)} reported nothing.`,
      samples.length === 0 && missing.length === 0 && 'The first figures come within 20 seconds.',
      this.hasTimes &&
        histories.size > 1 &&
        'Times are those of the slowest broker, and CPU that of the busiest.',
    ];
    show(this.note, separated(notes, ' '));
  }
}
