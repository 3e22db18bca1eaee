// Merges the samples of several brokers. It adds the values up, or takes the maximum where a sum
// has no meaning.

const WORST = ['produce_ms_p50', 'produce_ms_p99', 'fetch_ms_p50', 'fetch_ms_p99', 'cpu_percent'];

// `columns` and `samples` as /api/history has them.
export const samplesOf = ({columns, samples}) =>
  samples.map((values) => Object.fromEntries(columns.map((column, i) => [column, values[i]])));

function combined(at, parts) {
  const whole = {at_ms: at};
  for (const column of Object.keys(parts[0])) {
    if (column === 'at_ms') continue;
    const values = parts
      .map((part) => part[column])
      .filter((value) => value !== null && value !== undefined);
    if (values.length === 0) whole[column] = null;
    else
      whole[column] = WORST.includes(column)
        ? Math.max(...values)
        : values.reduce((sum, value) => sum + value, 0);
  }
  return whole;
}

// `histories` has one list of samples per broker, oldest first. Brokers sample at different
// moments, so each point in time uses the latest sample of every broker.
export function together(histories, interval) {
  const lists = histories.filter((list) => list.length > 0);
  if (lists.length < 2) return lists[0] ?? [];
  // A broker whose first or newest sample is still pending must not look idle.
  const first = Math.max(
    ...lists
      .map((list) => list[0].at_ms)
      .filter((at, _, all) => at < Math.min(...all) + 2 * interval),
  );
  const last = Math.min(
    ...lists
      .map((list) => list.at(-1).at_ms)
      .filter((at, _, all) => at > Math.max(...all) - 2 * interval),
  );
  const next = lists.map(() => 0);
  const whole = [];
  for (let at = Math.ceil(first / interval) * interval; at <= last; at += interval) {
    const parts = [];
    lists.forEach((list, i) => {
      while (next[i] < list.length && list[next[i]].at_ms <= at) ++next[i];
      const latest = list[next[i] - 1];
      if (latest && latest.at_ms > at - 2 * interval) parts.push(latest);
    });
    if (parts.length) whole.push(combined(at, parts));
  }
  return whole;
}
