// Merges the samples of several brokers. It adds the values up, or takes the maximum where a sum
// has no meaning.

const WORST = [
  'produce_ms_p50',
  'produce_ms_p99',
  'fetch_ms_p50',
  'fetch_ms_p99',
  'cpu_percent',
  'mirror_lag_records',
  'recovery_point_seconds',
];

// `columns` and `samples` as /api/history has them.
export const samplesOf = ({columns, samples}) =>
  samples.map((values) => Object.fromEntries(columns.map((column, i) => [column, values[i]])));

function combined(at, columns, parts, absent) {
  const whole = {at_ms: at, absent};
  for (const column of columns) {
    const values = parts.map((part) => part[column] ?? null).filter((value) => value !== null);
    if (values.length === 0) whole[column] = null;
    else
      whole[column] = WORST.includes(column)
        ? Math.max(...values)
        : values.reduce((sum, value) => sum + value, 0);
  }
  return whole;
}

// `histories` maps a broker to its samples, oldest first. Returns one sample for each multiple of
// `interval`. Its field `absent` lists the brokers that reported earlier, but not for that moment.
//
// Brokers sample at different moments. Each point uses the sample that measured it, which is the
// first one at or after it. A point therefore keeps its value when a broker stops later.
export function together(histories, interval) {
  const lists = [...histories].filter(([, list]) => list.length > 0);
  if (lists.length === 0) return [];
  const columns = Object.keys(lists[0][1][0]).filter((column) => column !== 'at_ms');
  // A broker whose first or newest sample is still pending must not look idle.
  const firsts = lists.map(([, list]) => list[0].at_ms);
  const lasts = lists.map(([, list]) => list.at(-1).at_ms);
  const [earliest, latest] = [Math.min(...firsts), Math.max(...lasts)];
  const first = Math.max(...firsts.filter((at) => at < earliest + 2 * interval)) - interval;
  const last = Math.min(...lasts.filter((at) => at > latest - 2 * interval));
  const next = lists.map(() => 0);
  const whole = [];
  for (let at = (Math.floor(first / interval) + 1) * interval; at <= last; at += interval) {
    const [parts, absent] = [[], []];
    lists.forEach(([broker, list], i) => {
      while (next[i] < list.length && list[next[i]].at_ms < at) ++next[i];
      const [before, sample] = [list[next[i] - 1], list[next[i]]];
      // A busy broker may take a sample late, which is no gap.
      const isContinuous = before && sample && sample.at_ms - before.at_ms < 2 * interval;
      if (isContinuous || sample?.at_ms < at + interval) parts.push(sample);
      else if (before) absent.push(broker);
    });
    whole.push(combined(at, columns, parts, absent));
  }
  return whole;
}
