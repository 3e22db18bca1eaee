// The commands that apply to a link in its current state, for a POSIX shell. None has --execute,
// so a command that is pasted by mistake only shows its plan.
import {isSilent, known} from './known.js';

const SERVERS_MAX = 3;

const quoted = (word) => (/^[\w.,:/-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
const option = (key, value) => `--${key}${value.startsWith('-') ? '=' : ' '}${quoted(value)}`;

function ownServers() {
  return known.cluster.brokers
    .filter(({broker, addresses}) => addresses?.length > 0 && !isSilent(broker))
    .slice(0, SERVERS_MAX)
    .map(({addresses: [{host, port}]}) => `${host.includes(':') ? `[${host}]` : host}:${port}`)
    .join(',');
}

// --topic is a regular expression, and here it takes the names that the topics have in the source.
const divergedTopics = ({gaps, options}) =>
  gaps
    .filter(({kind}) => ['link-split', 'link-diverged'].includes(kind))
    .map(({topic}) => options.source_prefix + topic.slice(options.prefix.length))
    .map((topic) => option('topic', topic.replaceAll('.', '\\.')));

// Returns [{key, purpose, text}]. `link` is an entry of /api/links.
export function commandsOf(link) {
  const [here, source] = [ownServers(), link.options.source_servers];
  const commands = [];
  const offer = (purpose, verb, servers = here, ...more) => {
    const options = [option('bootstrap-server', servers), option('name', link.name), ...more];
    commands.push({key: purpose, purpose, text: `quokka link ${verb} ${options.join(' ')}`});
  };
  const from = (servers) => option('source-bootstrap-server', servers);
  offer('Show the details', 'status', here, '--partitions');
  if (link.state === 'deleting') {
    offer('Complete the deletion', 'delete');
    return commands;
  }
  if (link.state === 'paused' || link.states.paused) offer('Continue to copy', 'resume');
  if (link.mirrored_topics.length > 0) {
    offer('Move here without loss, once the producers have stopped', 'promote');
    offer('If the source is lost, take writes here without the records that lag', 'failover');
  }
  if (link.states.stopped)
    offer('Follow the source, and set extra records aside', 'resume', here, '--accept-differences');
  const diverged = divergedTopics(link);
  if (diverged.length > 0)
    offer('If the applications belong here, fence a Quokka source', 'fence', source, ...diverged);
  if (link.fenced_topics.length > 0) {
    if (source) offer('Make this cluster the standby', 'reverse', here, from(source));
    offer('Take writes again, if the applications belong here', 'unfence');
  } else if (link.states.promoted > link.reversed_total) {
    const purpose = 'If the applications belong here, make a Quokka source the standby';
    offer(purpose, 'reverse', source, from(here));
    offer('After a drill, mirror again and set the records written here aside', 'revert');
  }
  return commands;
}
