// Plots of the last hour in SVG. They share one cursor, so all show values of the same moment.
import {clock, clockWithSeconds} from './words.js';
import {show} from './rows.js';

const MINUTE = 60e3;
// The time spans that a plot can show, with the distance of their axis labels. Short spans keep the
// plots of a newly started broker from being mostly empty.
const SPANS = [
  [5 * MINUTE, MINUTE],
  [15 * MINUTE, 5 * MINUTE],
  [30 * MINUTE, 10 * MINUTE],
  [60 * MINUTE, 15 * MINUTE],
];
const LEFT = 46,
  TOP = 6,
  BOTTOM = 18,
  RIGHT = 2;

function svg(name, attributes, text = '') {
  const made = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, value);
  made.textContent = text;
  return made;
}

// Round numbers from 0 to `top` or a little more: [0, 20, 40, 60].
export function ticksTo(top) {
  const rough = top / 3;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = [1, 2, 2.5, 5, 10]
    .map((factor) => factor * power)
    .find((each) => each >= rough * 0.999);
  const ticks = [0];
  while (ticks.at(-1) < top * 0.999) ticks.push(Number((ticks.length * step).toPrecision(6)));
  return ticks;
}

class Plot {
  // `format` formats a value and `tick` an axis label. The axis reaches at least `leastTop`.
  // `lines` is [{column, name, tone}]. A line without a tone is not drawn: only its value is shown,
  // with its own `format`. A line's `absent` is the text for a missing value.
  constructor({title, format, tick, leastTop, lines}) {
    Object.assign(this, {
      title,
      format,
      tick,
      leastTop,
      lines,
      drawn: lines.filter(({tone}) => tone),
    });
    this.figure = document.createElement('figure');
    this.caption = document.createElement('figcaption');
    this.heading = document.createElement('span');
    this.heading.className = 'title';
    this.heading.textContent = title;
    this.values = document.createElement('span');
    this.values.className = 'values';
    this.caption.append(this.heading, this.values);
    this.picture = svg('svg', {role: 'img', tabindex: 0});
    this.figure.append(this.caption, this.picture);
  }

  x(at) {
    return LEFT + ((at - this.from) / this.span) * (this.width - LEFT - RIGHT);
  }
  y(value) {
    return this.bottom - (value / this.top) * (this.bottom - TOP);
  }

  draw(samples, now, interval) {
    const [span, step] =
      SPANS.find(([each]) => samples.length === 0 || now - samples[0].at_ms < each) ?? SPANS.at(-1);
    Object.assign(this, {span, from: now - span});
    this.width = this.picture.clientWidth;
    this.bottom = this.picture.clientHeight - BOTTOM;
    if (this.width < LEFT * 2) return;
    const seen = this.drawn
      .flatMap(({column}) => samples.map((sample) => sample[column]))
      .filter(Number.isFinite);
    this.highest = seen.length > 0 ? Math.max(...seen) : undefined;
    const ticks = ticksTo(Math.max(this.leastTop, ...seen));
    this.top = ticks.at(-1);
    const parts = samples
      .filter(({absent}) => absent.length > 0)
      .map(({at_ms: at}) => {
        const [x, end] = [Math.max(LEFT, this.x(at - interval / 2)), this.x(at + interval / 2)];
        const size = {width: Math.max(0, end - x), height: this.bottom - TOP};
        return svg('rect', {class: 'incomplete', x, y: TOP, ...size});
      });
    for (const tick of ticks) {
      parts.push(
        svg('line', {
          class: 'grid',
          x1: LEFT,
          x2: this.width - RIGHT,
          y1: this.y(tick),
          y2: this.y(tick),
        }),
      );
      parts.push(
        svg('text', {x: LEFT - 6, y: this.y(tick) + 3.5, 'text-anchor': 'end'}, this.tick(tick)),
      );
    }
    for (let at = Math.ceil(this.from / step) * step; at < now; at += step) {
      const x = this.x(at);
      if (x > LEFT + 14 && x < this.width - 16)
        parts.push(svg('text', {x, y: this.bottom + 14, 'text-anchor': 'middle'}, clock(at)));
    }
    for (const {column, tone} of this.drawn) {
      for (const run of this.runs(samples, column)) {
        const points = run
          .map(
            (sample) => `${this.x(sample.at_ms).toFixed(1)} ${this.y(sample[column]).toFixed(1)}`,
          )
          .join('L');
        const [first, last] = [this.x(run[0].at_ms), this.x(run.at(-1).at_ms)];
        if (this.drawn.length === 1)
          parts.push(
            svg('path', {
              class: `area ${tone}`,
              d: `M${first} ${this.bottom}L${points}L${last} ${this.bottom}Z`,
            }),
          );
        parts.push(svg('path', {class: `line ${tone}`, d: `M${points}h0`}));
      }
    }
    this.cursor = svg('g', {class: 'cursor', visibility: 'hidden'});
    this.cursor.append(
      svg('line', {y1: TOP, y2: this.bottom}),
      svg('rect', {y: this.bottom + 3, width: 62, height: BOTTOM}),
      svg('text', {y: this.bottom + 14, 'text-anchor': 'middle'}),
    );
    this.picture.replaceChildren(...parts, this.cursor);
  }

  // Splits the samples into runs without gaps.
  runs(samples, column) {
    const runs = [[]];
    for (const sample of samples) {
      if (!Number.isFinite(sample[column])) runs.push([]);
      else runs.at(-1).push(sample);
    }
    return runs.filter((run) => run.length > 0);
  }

  // Shows the values of the sample under the cursor, or else of the latest one.
  tell(sample, isPointedAt) {
    const values = this.lines.map(({column, name, tone, format = this.format, absent = '–'}) => {
      const value = sample?.[column] ?? null;
      return {
        text: `${name ? `${name} ` : ''}${value === null ? absent : format(value)}`,
        kind: `value ${this.drawn.length > 1 ? tone : ''}`,
      };
    });
    show(this.values, values);
    const now = values.map(({text}) => text).join(', ');
    this.picture.setAttribute(
      'aria-label',
      `${this.title}. ${isPointedAt ? clockWithSeconds(sample.at_ms) : 'Now'}: ${now}. ` +
        `Highest: ${this.highest === undefined ? 'unknown' : this.format(this.highest)}.`,
    );
    if (!this.cursor) return;
    this.cursor.setAttribute('visibility', isPointedAt ? 'visible' : 'hidden');
    if (!isPointedAt) return;
    const x = this.x(sample.at_ms),
      middle = Math.min(x, this.width - 27);
    const [line, ground, time] = this.cursor.children;
    for (const end of ['x1', 'x2']) line.setAttribute(end, x);
    ground.setAttribute('x', middle - 31);
    time.setAttribute('x', middle);
    time.textContent = clockWithSeconds(sample.at_ms);
  }
}

export class Plots {
  constructor(place, specifications) {
    this.plots = specifications.map((each) => new Plot(each));
    this.samples = [];
    this.pointedAt = null; // at_ms of a sample
    place.append(...this.plots.map(({figure}) => figure));
    new ResizeObserver(() => this.draw()).observe(place);
    for (const plot of this.plots) {
      const point = (event) => this.point(plot, event);
      plot.picture.addEventListener('pointermove', point);
      plot.picture.addEventListener('pointerdown', point);
      plot.picture.addEventListener(
        'pointerleave',
        (event) => event.pointerType === 'mouse' && this.pointAt(null),
      );
      plot.picture.addEventListener('blur', () => this.pointAt(null));
      plot.picture.addEventListener('keydown', (event) => this.step(event));
    }
    document.addEventListener(
      'pointerdown',
      (event) => place.contains(event.target) || this.pointAt(null),
    );
  }

  // `samples` is the result of together() in figures.js, and `now` is the broker's time.
  update(samples, now, interval) {
    Object.assign(this, {samples, now, interval});
    this.draw();
  }

  draw() {
    if (!this.now) return;
    for (const plot of this.plots) plot.draw(this.samples, this.now, this.interval);
    this.tell();
  }

  tell() {
    const pointedAt = this.samples.find((sample) => sample.at_ms === this.pointedAt);
    const latest = this.samples.at(-1);
    const isRecent = latest && this.now - latest.at_ms < 5 * this.interval;
    for (const plot of this.plots)
      plot.tell(pointedAt ?? (isRecent ? latest : undefined), Boolean(pointedAt));
  }

  pointAt(at) {
    if (at === this.pointedAt) return;
    this.pointedAt = at;
    this.tell();
  }

  point(plot, event) {
    if (this.samples.length === 0) return;
    const x = event.clientX - plot.picture.getBoundingClientRect().left;
    const distance = (sample) => Math.abs(plot.x(sample.at_ms) - x);
    this.pointAt(
      this.samples.reduce((best, each) => (distance(each) < distance(best) ? each : best)).at_ms,
    );
  }

  step(event) {
    const steps = {ArrowLeft: -1, ArrowRight: 1, PageUp: -30, PageDown: 30}[event.key];
    if (event.key === 'Escape') this.pointAt(null);
    if (!steps || this.samples.length === 0) return;
    event.preventDefault();
    const last = this.samples.length - 1;
    const at = this.samples.findIndex((sample) => sample.at_ms === this.pointedAt);
    this.pointAt(this.samples[Math.min(last, Math.max(0, (at < 0 ? last + 1 : at) + steps))].at_ms);
  }
}
