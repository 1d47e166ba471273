"""Select the lines of a log that explain a failure, preferring errors and removing escape codes and usage text."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import filterfalse, takewhile

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.access_logs import FAILED_REQUEST
from bevel_tui.masking.redaction import PRIVATE_KEY

#: maximum number of lines that a finding quotes from one log
QUOTED = 5
#: how many lines are read from a failed container's log, and how many of them are kept
TAIL = 200
_KEPT_TAIL = 20

#: ECMA-48: control sequences (colours), operating system commands (titles), two-character escapes
_ESCAPE = LazyRegex(r"\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b]*(?:\x07|\x1b\\)?|[@-Z\\^_])")
#: first lines of usage texts: cobra (peer, osnadmin), Go's flag package, clap (Substrate), argparse
_USAGE = LazyRegex(r"(?i)\s*(?:usage(?: of \S+)?:|to display full help|for more information(?: try)?\b)")
#: unindented lines that belong to a usage text
_HEADING = LazyRegex(r"--?\w|\S[\w -]*:$|Use \"|For more information|Run '|To display full help|\S+ .*--help$")
_ERROR = LazyRegex(
    r"(?i)\b(?:error|errors|panic\w*|fatal|critical|alert|emerg|\w*exception|[a-z]+Error(?=[:(]|$)|caused by)\b|"
    r"\.sh: line \d+: |\b(?:ERR|ERRO|CRIT|FATA|PANI)\b|^[EF]\d{4} |\d [CE] \| |^out of memory|"
    r"^Kernel pid terminated|^\s+(?:message|reason): '"
)
#: kubectl's response when a script checks whether an object exists, as most of Bevel's scripts do before creating one
#: [corda-certs-gen/templates/job.yaml, besu-genesis/templates/genesis-job-init.yaml]
_ABSENT = LazyRegex(r"\s*Error from server \(NotFound\): ")
#: log levels below warning, except for "INFO: error", which Emissary uses for configuration errors
_BELOW_WARNING = LazyRegex(
    r"\b(?:INFO|DEBUG?|TRACE)\b(?!: error )|\blevel=(?:info|debug|trace)\b|\"level\": ?\"(?:info|debug|trace)\""
)
#: the field in which a harmless entry may mention an error that was handled
_ERROR_FIELD = LazyRegex(r"\berr(?:or)?=.*")
_NO_ERROR = LazyRegex(r"(?i)\b(?:no|0|without) errors?\b|\berrors?[=: ]+(?:0|nil|null|none|false)\b")
#: the start of a new log entry, as opposed to a continuation of the previous line
_NEW_ENTRY = LazyRegex(
    r"\d{4}[-/]|[IWEF]\d{4} |\d\d:\d\d|[\[{+]|\w+=|(?:TRACE|DEBUG|INFO|WARN\w*|ERROR|FATAL)\b|goroutine |[\w.-]+/\S+\("
)
#: stack trace lines (Java, Go, Node.js, Python, Rust), and shell traces of commands that only print the next line
_FRAME = LazyRegex(
    r"\s*(?:raise [\w.]+(?:\(|$)|throw .*;(?: //.*)?$|Emitted 'error' event on |node:events:\d|"
    r".*\bnew \w*Error\(.*;$|/\S+\.[cm]?js:\d+$|\++ (?:echo|printf) |triggerUncaughtException\(|node:internal/|"
    r"at [\w$.<>/@`]+(?:\[\w+\])?\s*\(|at (?:async )?\S+[:(]\d|at [^()]{1,80} \([\w@./:-]+:\d+:\d+\)(?: \{)?$|"
    r"\.{3} \d+ (?:more|common frames)|Suppressed: |(?:qemu: )?uncaught target signal|File \"[^\"]+\", line \d+|"
    r"PC=0x|runtime: (?:g \d+: )?unknown pc|stack: frame=|0x[0-9a-f]+: +0x|\w{2,6} +0x[0-9a-f]+$|\[signal SIGSEGV|"
    r"runtime stack:$|\S+\.go:\d+\)?(?: \+0x\w+)?(?: [fsp][pc]=0x\w+)*$|\d+: (?:std|core|tokio|alloc)::|"
    r"[\w./*()-]+\((?:[{]*0x[0-9a-f, x.{}?]*|\.{3})\)$|"
    r"(?:github\.com|golang\.org)/[\w./@-]+\.[\w.()*]+$|[\w./*()-]+\.\w+\(\)$|goroutine \d+ \[.*\]:$|created by \S+\.\w+(?: in goroutine \d+)?$)"
)
#: runtime errors that do not show what the program was doing
_RUNTIME_ERROR = LazyRegex(
    r"(?:nil pointer dereference|unexpected signal during runtime execution|(?:index|bounds) out of range[^a-z]*(?:with \w+ \d+)?|"
    r"Thread blocked|NullPointerException(?:: null)?|NoSuchElementException[\w :]{0,20}|OutOfBoundsException[\w :,-]{0,50}|"
    r"Illegal(?:Argument|State)Exception(?:: [A-Za-z ]{0,40}\.?)?)$"
)
#: a Java or Go stack frame outside the standard library
_FUNCTION = LazyRegex(
    r"\s*(?:at )?(?:[\w.@-]+/)*(?!java\.|jdk\.|kotlin\.|runtime\.|com\.google\.common\.)(?P<function>[\w$]+\.(?:\(\*?\w+\)\.)?[\w.$<>]+)\("
)
#: rulers, brackets, links, and notices that do not describe the error
_DECORATION = LazyRegex(
    r"\s*(?:[*=#{}^⋮-]+\s*$|━+ BACKTRACE|Node\.js v\d|https?://\S+$|support\.anonymous\.an$|Description:$|"
    r"During handling of the above|The above exception was|You can ignore this error|This is a bug\. Please|"
    r".{0,30}[Rr]un with `?RUST_BACKTRACE|"
    r"\[os_mon\] |npm notice|Crash dump is being written|# An error report file|# \S+/hs_err_pid|SLF4J: |"
    r"ERROR StatusLogger |WARNING: .*(?:llegal.(?:reflective )?access|consider reporting this))"
)
#: prefixes of lines that continue an error: PostgreSQL's details and hints, and the body of a failed request
#: [fabric-ca-client]
_DETAIL = LazyRegex(r"^\d.*\] (?=DETAIL: |HINT: )|^\{\".*\}: ")
#: the time of a log entry; the hour is ignored because it depends on the program's time zone
_TIME = LazyRegex(r"\d\d:(?P<minutes>\d\d):(?P<seconds>\d\d)")
#: the innermost cause of an exception is the last of these lines
_CAUSED = LazyRegex(r"\s*Caused by: ")
_TRACEBACK = "Traceback ("
#: Spring: NestedExceptionUtils.buildMessage
_NESTED = "nested exception is "
#: maximum number of lines that continue an error
_MAX_CONTINUATION_LINES = 3
#: the fields of a JSON entry that hold its message, from the most general to the most specific
_MESSAGES = (
    "message",
    "msg",
    "errorMessage",
    "error",
    "error_description",
    "err",
    "reason",
    "detail",
    "details",
    "cause",
    "exception",
    "throwable",
    "data",
)
#: errors that only state that the program exited
_EXITED = LazyRegex(
    r"(?i)\b(?:exit(?:ed)?(?: status| code| with)?|command terminated)\b[^:]*\d+\W*$|\] Aborting$|^npm (?:ERR!|error)"
)


def remove_escape_codes(text: str) -> str:
    """Remove terminal escape codes from a line."""
    return _ESCAPE.sub("", text) if "\x1b" in text else text


#: maximum line length to examine, because some patterns take quadratic time
_MAX_LINE_LENGTH = 3000
#: the field in which zap repeats an error with its stack frames
_VERBOSE = LazyRegex(r' errorVerbose="(?:[^"\\]|\\.)*+"')


def shorten_line(line: str, limit: int = _MAX_LINE_LENGTH) -> str:
    """Shorten a line by cutting out the middle, because many programs put the cause at the end.

    Private keys are removed first, because the end of a key alone would not be recognized as a secret.
    """
    if len(line) > limit:
        line = PRIVATE_KEY.sub("(private key)", line)
    if len(line) <= limit:
        return line
    return f"{line[: limit // 3].rstrip()} … {line[limit // 3 + 3 - limit :].lstrip()}"


def clean_log_lines(lines: Iterable[str]) -> list[str]:
    """Return the non-empty lines, without escape codes, stack frames or the usage text that follows an error.

    If an error ends with a colon, the line of details below it is indented to mark it as a continuation. A generic
    runtime error is extended with the name of the function in which it occurred.
    """
    kept_lines: list[str] = []
    is_usage = False
    for raw_line in _without_source_code(lines):
        line = shorten_line(_VERBOSE.sub("", remove_escape_codes(raw_line)))
        is_usage = bool(_USAGE.match(line)) or (is_usage and _continues_usage(line))
        if not is_usage and has_message(line):
            indentation = " " if kept_lines and _is_error_detail(line, kept_lines[-1]) else ""
            kept_lines.append(indentation + _DETAIL.sub(" ", line.rstrip()))
        elif kept_lines and _RUNTIME_ERROR.search(kept_lines[-1]):
            frame = _FUNCTION.match(line)
            if frame:
                kept_lines[-1] = f"{kept_lines[-1].rstrip('.')} in {frame['function']}"
    return kept_lines


def _continues_usage(line: str) -> bool:
    return not line or line[0].isspace() or _HEADING.match(line) is not None


def has_message(line: str) -> bool:
    """Return whether a line is more than a stack frame, a decoration or blank."""
    return bool(line.strip()) and not _FRAME.match(line) and not _DECORATION.match(line)


def _without_source_code(lines: Iterable[str]) -> Iterator[str]:
    """Remove the line of code below each frame of a Python traceback."""
    is_below_frame = False
    for line in lines:
        if not (is_below_frame and line.startswith("    ")):
            yield line
        is_below_frame = line.startswith('  File "')


def select_tail(lines: Sequence[str]) -> tuple[str, ...]:
    """Return the end of a failed container's log, without letting a long stack trace or usage text push out the error."""
    if len(lines) > _KEPT_TAIL:
        lines = (clean_log_lines(lines) or lines)[-_KEPT_TAIL:]
    return tuple(map(shorten_line, lines))


def is_cut_stack_dump(lines: Sequence[str]) -> bool:
    """Return whether the lines that were read are almost all stack frames, which means that the error is further up."""
    if len(lines) < TAIL:
        return False
    # the first few lines of an ordinary log already settle this
    return all(len(clean_log_lines(part)) < _KEPT_TAIL for part in (lines[: 2 * _KEPT_TAIL], lines))


def _is_error_detail(line: str, above: str) -> bool:
    """Return whether `line` is unindented and holds the details of `above`, an error that ends with a colon."""
    if not above.endswith(":") or not is_error(above):
        return False
    return not (is_continuation(line) or is_error(line) or has_header(line) or line.endswith(":"))


def has_header(line: str) -> bool:
    """Return whether a line has a timestamp or a log level below warning, or is a shell trace."""
    return is_below_warning(line) or _TIME.search(line) is not None or line.startswith("+")


#: log levels, most severe first
_LEVELS = (
    LazyRegex(
        r"(?i)\b(?:panic\w*|fatal|emerg\w*|alert|crit(?:ical)?|FATA|CRIT|PANI)\b|^F\d{4} |\d C \| |^out of memory|^Kernel pid terminated"
    ),
    LazyRegex(r"(?i)\b(?:error|errors|\w*exception|[a-z]+Error(?=[:(])|ERR|ERRO)\b|\.sh: line \d+: |^E\d{4} |\d E \| "),
    LazyRegex(r"(?i)\b(?:warn\w*|WRN)\b|^W\d{4} |\d W \| "),
)
#: the level of lines that match none of these patterns
NO_LEVEL = len(_LEVELS)
WARNING = NO_LEVEL - 1


def _without_handled_error(line: str) -> str:
    return _ERROR_FIELD.sub("", line) if is_below_warning(line) else line


@lru_cache(maxsize=256)  # error selection calls this several times per line
def read_level(line: str) -> int:
    """Return a line's level: 0 for a fatal error, 1 for an error, 2 for a warning, and otherwise `NO_LEVEL`."""
    if line.startswith("WARN ["):  # geth includes an error field in entries of any level
        return WARNING
    line = _without_handled_error(line)
    return next((level for level, pattern in enumerate(_LEVELS) if pattern.search(line)), NO_LEVEL)


#: failures in entries without a level, as Substrate writes them
_FAILURE = LazyRegex(
    r"(?i)\b(?:unable to|failed(?= to|:| from)|failure|cannot|can't|could not|couldn't|invalid|rejected|denied|"
    r"mismatch|took too long|equivocation|unrecogni[sz]ed|unknown protocol|does not look like|insufficient|"
    r"discarding|skipping record|desired change: delete|received wire disconnect|blocked connection)\b|💔"
)


#: warnings that healthy programs log when they start or reload
_NOTICE = LazyRegex(
    r"no configured limit to the number of allowed active|unable to watch \S+ unknown kind|"  # Envoy, Emissary
    r"Sanitizing (?:cache|invalid miner)|has been ignored because|NONE mode will be used|VM warning: ignoring option|"  # geth, Besu, Java
    r"global server state file|missing timeouts for|While not properly invalid|Proxy \S+ stopped|Former worker|going DOWN for maintenance|"  # HAProxy
    r"Neither --kubeconfig nor --master|watch of \S+ ended with|warnings\.go:\d+\] .* is deprecated|"  # client-go
    r"No files matching import glob|no_db_file\} for _replicator|-{20}$|"  # CoreDNS; CouchDB; rulers
    r"Scout: could not post report|/telemetry\.polkadot\.io/"  # telemetry
)
#: lines that every healthy Besu node logs; unlike notices, they are not shown even if nothing else explains a problem
_ROUTINE = LazyRegex(
    r"Forcing (?:price bump|tx-pool-min-gas-price|--bonsai-limit-trie-logs)|Skipping system contract request|"
    r"Did not find udev library|checking [1-9]\d* peers for usefulness"
)
#: the suffix that marks a repeated line
_REPEATED = LazyRegex(r" \((?P<count>\d+) times\)$")
#: how often a failure below warning level must be repeated to count as a problem
_MIN_REPEATS = 2


def split_count(line: str) -> tuple[str, int]:
    """Split a line from `select_problem_lines` or `select_last_events` into its text and its repeat count."""
    repeated = _REPEATED.search(line)
    return (line[: repeated.start()], int(repeated["count"])) if repeated else (line, 1)


def find_age(line: str, now: float) -> float | None:
    """Return the age of a log entry in seconds, modulo one hour, or None if it has no timestamp.

    The hour is ignored because it depends on the program's time zone. `now` is in seconds since the epoch.
    """
    clock = _TIME.search(line)
    return (now - 60 * int(clock["minutes"]) - int(clock["seconds"])) % 3600 if clock else None


#: Age in seconds after which a warning counts as over. An entry that appears to be older than `OLDEST` predates the
#: lines that are read, so it must be in a different time zone.
_WARNING_EXPIRY = 300.0
OLDEST = 1200.0


def is_ended_warning(line: str, now: float) -> bool:
    """Return whether a line from `select_problem_lines` is less severe than an error and has not recurred for a few
    minutes.
    """
    return (is_below_warning(line) or read_level(line) == WARNING) and _WARNING_EXPIRY < (
        find_age(line, now) or 0
    ) < OLDEST


def is_single_warning(line: str) -> bool:
    """Return whether a line from `select_problem_lines` is a warning that occurred only once.

    Most programs log such warnings at startup.
    """
    return read_level(line) == WARNING and split_count(line)[1] == 1


def is_failure(line: str) -> bool:
    """Return whether a line of any level reports that something failed or was rejected."""
    return _FAILURE.search(line) is not None or FAILED_REQUEST.search(line) is not None


def is_problem_line(line: str) -> bool:
    """Return whether a line reports a warning, an error or a failure.

    Failures that are logged below warning level only count if they are repeated.
    """
    if _ROUTINE.search(line):
        return False
    if is_below_warning(line):
        return split_count(line)[1] >= _MIN_REPEATS and is_failure(line)
    return (read_level(line) < NO_LEVEL or is_failure(line)) and not _NOTICE.search(line)


#: health checks by load balancers and kubelets, which close the connection without sending anything
_PROBE = LazyRegex(
    r"(?i)handshake.*\bEOF\b|connection reset by peer(?!.* upstream)|closed network connection|context canceled|send closeNotify|SSL handshake failure$"
)


def is_probe(line: str) -> bool:
    """Return whether a line is about a connection that was merely opened and closed."""
    return _PROBE.search(line) is not None


#: the variable parts of a line: hashes, hexadecimal counters (Fabric numbers its entries), durations and other numbers
_VARIABLE = LazyRegex(r"(?i)0x[0-9a-f]+|\b[0-9a-f]{8,}\b|\b(?=[a-f]*\d)[0-9a-f]{3,}\b|\d+(?:\.\d+)?[mµn]?s\b|\d+")
#: maximum number of distinct warnings and errors that are kept per log
COMPLAINTS = 8


def mask_numbers(line: str) -> str:
    """Mask the times, numbers and hashes in a line, so that repetitions of the line compare equal."""
    return _VARIABLE.sub("#", line)


#: how many characters from the end of a message must appear in a text for it to count as a repetition
_SUFFIX_LENGTH = 40


def is_repeated_in(message: str, text: str) -> bool:
    """Return whether `text` contains the end of `message`, ignoring times and numbers."""
    return mask_numbers(message).rstrip('."')[-_SUFFIX_LENGTH:] in mask_numbers(text)


#: maximum number of characters to keep from a continuation line
_LONG_LINE = 300


#: fields that are logged on separate lines [HAProxy's client; hclog]
_FIELD = LazyRegex(r"\s*(?:msg|line|err(?:or)?)=")
#: hclog puts a bar before each line of a value
_MARGIN = LazyRegex(r"^\s*(?:\| ?(?:\\t)?)?")


def _can_continue(line: str) -> bool:
    """Return whether a line starts a plain-text warning or error, which may span several lines.

    Structured entries always fit on one line.
    """
    if not _TIME.search(line) or line.startswith(("{", *_FIELDS)) or _HEADERS.fullmatch(f"{line} "):
        return False
    return is_problem_line(line)


#: gRPC for Go logs the address of a failed connection as JSON on several lines, and the reason after it
_GRPC_ERROR = "}. Err: "
_GRPC_LINES = 8


def _find_open_entry(entries: list[str]) -> int | None:
    """Return the index of the recent entry at which a multi-line gRPC connection error begins, or None."""
    positions = range(len(entries) - 1, max(len(entries) - 1 - _GRPC_LINES, -1), -1)
    return next((position for position in positions if entries[position].endswith("connect to {")), None)


def _join_entry_lines(lines: Iterable[str]) -> list[str]:
    """Join each timestamped warning or error with its first few continuation lines."""
    entries: list[str] = []
    lines_left = 0
    for line in lines:
        start = _find_open_entry(entries) if line.startswith(_GRPC_ERROR) else None
        if start is not None:
            entries[start:] = [entries[start].removesuffix(" to {") + line.removeprefix("}. Err")]
        elif not lines_left or _starts_entry(line):
            entries.append(line)
            lines_left = _MAX_CONTINUATION_LINES if _can_continue(line) else 0
        elif _adds_to_entry(line, entries[-1]):
            text = extract_message(_MARGIN.sub("", line))
            entries[-1] = _continue_entry(entries[-1], text)
            if not text.endswith(("=", ":")):  # a line that only introduces the next one does not count
                lines_left -= 1
    return entries


def _starts_entry(line: str) -> bool:
    return bool(has_header(line) or _CAUSED.match(line) or (_NEW_ENTRY.match(line.strip()) and not _FIELD.match(line)))


def _adds_to_entry(line: str, entry: str) -> bool:
    if line.startswith(_TRACEBACK) or is_wrapper(line):
        return False
    return line[-_SUFFIX_LENGTH:] not in entry and bool(_MARGIN.sub("", line))


def _continue_entry(entry: str, text: str) -> str:
    shortened = text if len(text) < _LONG_LINE else f"{text[:_LONG_LINE]} …"
    if entry.endswith((":", ".", "}", "=")):
        return f"{entry} {shortened}"
    return f"{entry}: {shortened}" if _PYTHON_EXCEPTION.match(text) else f"{entry}; {shortened}"


#: HAProxy's report that a backend has recovered, which cancels its earlier errors
_RECOVERY = LazyRegex(r"Server (?P<backend>[^\s/]+)/\S+ is UP")


def select_problem_lines(
    lines: Iterable[str], ignored: Collection[str] = (), mentions: Collection[str] = (), limit: int = COMPLAINTS
) -> dict[str, str]:
    """Return the distinct warnings and errors in a running program's log, each as its last occurrence with a repeat
    count.

    The keys are the lines with times and numbers masked. `ignored` contains the keys of lines that healthy programs
    also log. If `mentions` is given, a line must contain one of these strings. An error's innermost cause is appended
    to it.
    """
    complaints = []
    for key, (text, count) in _count_problem_lines(_join_entry_lines(clean_log_lines(lines))).items():
        if key in ignored or (mentions and not any(mention in text for mention in mentions)):
            continue
        counted = _add_count(text, count)
        if is_problem_line(counted):
            complaints.append((key, counted))
    return dict(complaints[-limit:])


def _count_problem_lines(entries: list[str]) -> dict[str, tuple[str, int]]:
    """Return the last occurrence and the count of each warning or error, ordered by last occurrence."""
    complaints: dict[str, tuple[str, int]] = {}
    key = ""
    for line in entries:
        text, count = complaints.get(key, ("", 0))
        recovery = _RECOVERY.search(line)
        if recovery:
            complaints = {shape: entry for shape, entry in complaints.items() if recovery["backend"] not in entry[0]}
            key = ""
        elif key and _CAUSED.match(line):
            complaints[key] = f"{text.partition(' Caused by: ')[0]} {line.strip()}", count
        elif text.endswith(":") and is_continuation(line):
            complaints[key] = f"{text} {line.strip()}", count
        elif _reports_problem(line):
            key = mask_numbers(line)
            complaints[key] = line, complaints.pop(key, ("", 0))[1] + 1
        elif _NEW_ENTRY.match(line.strip()):
            key = ""
    return complaints


def _reports_problem(line: str) -> bool:
    return (is_problem_line(line) or is_failure(line)) and not is_probe(line) and not _NO_ERROR.search(line)


def _add_count(line: str, count: int) -> str:
    return line if count == 1 else f"{line} ({count} times)"


def select_last_events(lines: Iterable[str], limit: int = QUOTED) -> tuple[str, ...]:
    """Return the last `limit` distinct lines of a log, each with its repeat count."""
    events: dict[str, tuple[str, int]] = {}
    for line in clean_log_lines(lines):
        key = mask_numbers(line)
        events[key] = line, events.pop(key, ("", 0))[1] + 1
    return tuple(_add_count(line, count) for line, count in events.values())[-limit:]


def select_harmless_events(lines: Iterable[str]) -> tuple[str, ...]:
    """Return the last lines of a log, leaving out routine messages and any warnings or errors.

    Use this for a log in which `select_problem_lines` found nothing, so that the errors it ignored are not shown.
    """
    events = select_last_events(line for line in lines if not _ROUTINE.search(line))
    return tuple(line for line in events if not is_problem_line(line))


#: errors that only restate that a program or one of its components failed to start [Spring; picocli; Corda]
_WRAPPER = LazyRegex(
    r"(?i)[Ee]rror(?:s|\(s\))? found in configuration|BeanCreationException|during context initialization|ExecutionException: *$|\bfailed to start\b[^:]*$|"
    r"Could not create the Java Virtual Machine|A fatal exception has occurred|\bfailed to (?:stop|close|shut ?down)\b|"
    r"\balready stopped\b|runtime error: |NullPointerException(?: in \S+)?$|\bClassCastException\b|"
    r"cannot be cast to|use of closed network connection|TLS handshake error from|remote error: tls: |"
    r"after (?:multiple|\d+) retries\.?(?: \w+=\S+)*$|Essential task .{0,40}failed|\b(?:Type|Reference|"
    r"Attribute)Error: |Exception during node startup[ {}]*$|\bshutting down\b[^:]*$|^[^:]*\b(?:check|"
    r"see) the logs?\b[^:]*$"
)


def is_wrapper(line: str) -> bool:
    """Return whether an error only restates that the program failed to start."""
    return _WRAPPER.search(line) is not None


@lru_cache(maxsize=256)  # error selection calls this several times per line
def is_below_warning(line: str) -> bool:
    """Return whether a log entry's level is below warning."""
    return _BELOW_WARNING.search(line) is not None


@lru_cache(maxsize=256)  # error selection calls this several times per line
def is_error(line: str) -> bool:
    """Return whether a line reports an error. kubectl's NotFound for an object that does not exist yet is not counted."""
    return (
        _ERROR.search(_without_handled_error(line)) is not None
        and not _NO_ERROR.search(line)
        and not _ABSENT.match(line)
    )


#: final messages that refer to an earlier one, or that may result from an earlier connection failure
_CONSEQUENCE = LazyRegex(
    r"(?i)\b(?:above|previous|earlier) (?:err|log|mess)|\bsee\b|unrecoverable|exiting|terminat|abort|stopp|"
    r"conn|time(?:d )?out|deadline|dial|reach|unavailable|retr(?:y|ies)|attempts|giving up"
)
#: minimum number of words for a program's final message to be self-explanatory
_MIN_SENTENCE_WORDS = 5


def _has_own_reason(line: str) -> bool:
    message = extract_message(line)
    return len(message.split()) >= _MIN_SENTENCE_WORDS and not (
        is_wrapper(line) or _EXITED.search(line) or _CONSEQUENCE.search(message)
    )


def without_survived_problems(lines: Sequence[str]) -> list[str]:
    """Remove the problems that a program survived before it exited for a different reason.

    A problem counts as survived if normal entries follow it. A final fatal error supersedes earlier errors and
    warnings, whereas a final line without a level only supersedes warnings.
    """
    start = next((number for number in range(len(lines), 0, -1) if is_below_warning(lines[number - 1])), 0)
    last_reasons = list(filter(_has_own_reason, lines[start:])) if start else []
    if any(read_level(line) == 0 for line in last_reasons):
        # keep earlier fatal errors, which come from other commands in the same script
        return [line for line in lines[:start] if is_below_warning(line) or read_level(line) == 0] + list(lines[start:])
    if last_reasons and last_reasons[-1] == lines[-1] and not has_header(lines[-1]):
        return [line for line in lines[:start] if read_level(line) != WARNING] + list(lines[start:])
    return list(lines)


def _join_quoted_output(lines: list[str]) -> list[str]:
    """Join an error that quotes several lines of a tool's output into one line, keeping the tool's own error."""
    end = next((number for number, line in enumerate(lines) if line == '"'), 0)
    start = next(
        (number for number in range(end - 1, -1, -1) if lines[number].count('"') % 2 and is_error(lines[number])), end
    )
    if start == end:
        return lines
    output = [line.strip() for line in lines[start + 1 : end] if not line.startswith("+")]
    quoted_lines = [line for line in output if is_error(line) or is_failure(line)][:_MAX_CONTINUATION_LINES] or output[
        -_MAX_CONTINUATION_LINES:
    ]
    return [*lines[:start], " ".join((lines[start], *quoted_lines)) + '"', *lines[end + 1 :]]


def select_error_lines(lines: Iterable[str], limit: int = QUOTED) -> tuple[str, ...]:
    """Return up to `limit` of the last error lines in log order, or the last lines if there are no errors.

    In the last run of consecutive errors, the first one usually caused the others. It is therefore always included,
    even if `limit` errors follow it.
    """
    log = without_survived_problems(_join_quoted_output(clean_log_lines(lines)))
    errors = _find_errors(log)
    specific_errors = [line for line in errors if not _EXITED.search(line)]
    if not specific_errors:
        return _select_last_lines(log, errors, limit)
    end = len(log) - log[::-1].index(specific_errors[-1])
    start = end - 1
    while start > 0 and log[start - 1] in specific_errors:
        start -= 1
    introduction = _find_introduction(log[: log.index(specific_errors[0])], specific_errors)
    chosen_lines = tuple(
        dict.fromkeys(
            (*introduction, *specific_errors, *_list_continuation_lines(log[end:]), *_find_last_failure(log[end:]))
        )
    )
    if log[start] in chosen_lines[-limit:]:
        return chosen_lines[-limit:]
    # in a series of errors, the later ones follow from the first
    return (log[start], *chosen_lines[-limit:][1:])


def _select_last_lines(log: list[str], errors: list[str], limit: int) -> tuple[str, ...]:
    """Return the end of a log that has no specific error.

    The last failure is always included, because shutdown messages may follow it.
    """
    failures = [line for line in log if is_failure(line) and not is_below_warning(line)]
    last_lines = tuple(dict.fromkeys(errors or log))[-limit:]
    if failures and failures[-1] not in last_lines:
        return (failures[-1], *last_lines[1 - limit :])
    return last_lines


def _find_last_failure(below: list[str]) -> list[str]:
    """Return the last line in `below` that reports a failure, where `below` is the log after the last error.

    If there is none, return the final line if the line before it ends with a colon, as it does for a server's response.
    """
    failures = [line for line in below if is_failure(line) and not has_header(line)]
    if not failures and len(below) > 1 and below[-2].endswith(":") and not has_header(below[-1]):
        return below[-1:]
    return failures[-1:]


def _find_introduction(above: list[str], errors: list[str]) -> list[str]:
    """Return the lines before the first error that may contain its cause."""
    if all(map(is_wrapper, errors)):
        return _find_wrapped_cause(above)
    if not above or is_below_warning(above[-1]):
        return []
    line = above[-1]
    ending = errors[0][-_SUFFIX_LENGTH // 2 :]  # a library may log the same error along with the request's name
    return [line] if is_failure(line) or read_level(line) == WARNING or line.endswith(ending) else []


def _find_wrapped_cause(above: list[str]) -> list[str]:
    """Return the lines that may explain an error that gives no cause itself.

    These are the last two warnings above the error or, if there are none, the closest line.
    """
    notable_lines = [line for line in above if not is_below_warning(line) and not is_wrapper(line)]
    warnings = [line for line in notable_lines if read_level(line) < NO_LEVEL]
    if warnings:
        return warnings[-2:]
    nearby_lines = [line for line in above[-2:] if not is_below_warning(line) and not is_continuation(line)]
    return (list(filterfalse(is_wrapper, nearby_lines)) or nearby_lines)[-1:]


def is_continuation(line: str) -> bool:
    """Return whether a line is indented or a list item, and therefore continues the previous line."""
    return line[:1].isspace() or line.startswith(("* ", "- "))


def _find_errors(lines: list[str]) -> list[str]:
    """Return the error lines, including the continuation lines of any error that ends with a colon."""
    errors: list[str] = []
    for number, line in enumerate(lines):
        if not is_error(line):
            continue
        errors.append(line)
        if line.endswith(":"):
            errors += takewhile(is_continuation, lines[number + 1 : number + 1 + _MAX_CONTINUATION_LINES])
    return list(dict.fromkeys(errors))


def _list_continuation_lines(below: list[str]) -> list[str]:
    """Return the lines that continue an error: indented lines, or a single line that does not start a new entry."""
    continuation: list[str] = []
    for line in below[:_MAX_CONTINUATION_LINES]:
        if _NEW_ENTRY.match(line.strip()) or _EXITED.search(line) or (continuation and not line[0].isspace()):
            break
        continuation.append(line)
    return continuation


#: the last line of a traceback: the class of the exception and its message
_PYTHON_EXCEPTION = LazyRegex(r"(?:\w+\.)*\w*(?:Error|Exception)(?:: |$)|(?:\w+\.)+[A-Z]\w+: ")


def find_innermost_cause(lines: Iterable[str]) -> str:
    """Return the innermost cause of an exception, or an empty string if there is none.

    This is the text of the last "Caused by" line, the last line of a Python traceback, or Spring's last nested
    exception.
    """
    lines = tuple(lines)
    causes = [line for line in lines if _CAUSED.match(line)]
    if causes:
        return _CAUSED.sub("", causes[-1])
    if any(line.startswith(_TRACEBACK) for line in lines) and _PYTHON_EXCEPTION.match(lines[-1]):
        return lines[-1]
    nested = [line.rpartition(_NESTED)[2] for line in lines if _NESTED in line]
    return nested[-1].strip() if nested else ""


#: the fields with which a key=value entry can start
_FIELDS = ("time=", "ts=", "level=", "msg=", "t=")
#: the message and error of a key=value entry [logrus, zap, slog, klog]
_PAIRS = LazyRegex(r'(?:^|\s)(?:msg|err|error|reason)=(?:"(?P<quoted>(?:[^"\\]|\\.)*)"|(?P<plain>\S+))')
#: the body of a klog entry that has no fields identifying objects
_STRUCTURED = LazyRegex(r'"(?P<message>[^"]+)" err="(?P<error>(?:[^"\\]|\\.)+)"(?: logger="[^"]*")?$')
#: The time, level and source at the start of an entry. In order: klog, geth, Besu, Fabric, Corda, MySQL, Emissary,
#: Calico, CouchDB, Tessera, zap, Indy, Envoy, HAProxy, and any other format that starts with the time.
_HEADERS = LazyRegex(
    r"[IEWF]\d{4} [\d:.]+\s+\d+ [\w.-]+:\d+\] "
    r"|(?:DEBUG|INFO|ERROR|WARN|FATAL|CRIT) ?\[[\d|:.-]+\] "
    r"|[\d-]+ [\d:.+-]+ \| (?:[^|]+ \| )?[A-Z]+ +\| [^|]+ \| "
    r"|[\d-]+ [\d:.]+ \w+ (?:[0-9a-f]+ )?\w{4} \[[\w./-]+\] \w+ -> (?:\w{4} [0-9a-f]+ )?"
    r"|[\d-]+ [\d:.]+ \w+ \[[\w./-]+\] \w+ -> \w{4} [0-9a-f]+ "
    r"|\[(?:ERROR|WARN) ?\] \S+ (?:\[[^\]]+\] )?[\w.$]+ - "
    r"|\S+Z \d+ \[\w+\] (?:\[MY-\d+\] \[\w+\] )?"
    r"|[\d-]+ [\d:]+ diagd \S+ \[\w+\] [A-Z]+: "
    r"|[\d-]+ [\d:.]+ \[[A-Z]+\]\[\d+\] \S+\.go \d+: "
    r"|\[\w+\] \S+Z \S+@\S+ \S+ \S+ "
    r"|(?:[\d-]+ )?[\d:.]+ \[[^\]]+\] [A-Z]+ +[\w.$]+ - (?:.*Internal Exception: )?"
    r"|\S+\t[A-Z]+\t(?:[\w./:-]+\t){0,2}(?!\{)"
    r"|[\d-]+ [\d:,]+ ?\| ?[A-Z]+ *\| ?\w+\.py[^|]*\| ?"
    r"|\[[\d :.-]+\]\[\d+\]\[\w+\]\[\w+\] \[\S+:\d+\] "
    r"|\[(?:ALERT|WARNING|NOTICE)\] +(?:\d+/\d+ )?\(\d+\) : "
    r"|\d{4}[-/]\d\d[-/]\d\d[T ][\d:.,]+(?:Z|[+-]\d\d:?\d\d)? +(?:UTC \[\d+\] )?(?:[CEWI] \| )?"
)
#: identifiers that client-go, Corda and Karpenter add to a message, and that would crowd it out of a quotation
_CONTEXT = LazyRegex(
    r"Event\(v1\.ObjectReference\{[^{}]*\}\): | \[errorCode=[^\]]*\]| \{(?:fiber-id|flow-id|actor_id|"
    r"invocation_id)=[^{}]*\}| \{\}$|\t\{\"commit\": (?!.*\"error\": ).*\}$"
)


#: a JSON body within quoted text, and its message fields
_QUOTED_BODY = LazyRegex(r'"\{\\+".*\}"')
_BODY_MESSAGE = LazyRegex(r'(?i)"message\\+": ?\\+"(.+?)\\+"[,}]')


def _shorten_quoted_body(text: str) -> str:
    """Replace the escaped JSON body of a server's response with the messages that it contains."""
    return _QUOTED_BODY.sub(lambda body: ": ".join(_BODY_MESSAGE.findall(body[0])) or body[0], text)


def _unescape_value(text: str) -> str:
    """Restore the quotation marks in a field's value, and replace its escaped line breaks and tabs with spaces."""
    return re.sub(r"(?:\\[nt])+", " ", text.replace('\\"', '"'))


def extract_message(line: str) -> str:
    """Return a log entry's message without its time, level and source. JSON and key=value entries are supported."""
    repeated = _REPEATED.search(line)
    if repeated:
        return extract_message(line[: repeated.start()]) + repeated[0]
    if line.startswith(_FIELDS):
        parts = [
            _shorten_quoted_body(_unescape_value(pair["quoted"] or pair["plain"] or ""))
            for pair in _PAIRS.finditer(line)
        ]
        return ": ".join(dict.fromkeys(parts)) if parts else line
    line = _CONTEXT.sub("", line)
    header = _HEADERS.match(line)
    line = line[header.end() :] if header and header.end() < len(line) else line
    structured = _STRUCTURED.match(line)
    if structured:
        return _unescape_value(f"{structured['message']}: {structured['error']}")
    prefix, brace, fields = line.partition("{")
    messages = _list_json_messages(brace + fields) if fields.rstrip().endswith("}") else []
    return prefix + ": ".join(dict.fromkeys(messages)) if messages else line


def _list_json_messages(text: str) -> list[str]:
    """Return the messages in a JSON entry and its nested objects, or an empty list if the text is not JSON."""
    try:
        entry = json.loads(text)
    except ValueError:
        return []
    messages = []
    for fields in (entry, *(value for value in entry.values() if isinstance(value, dict))):
        for key in _MESSAGES:
            message = fields.get(key)
            if isinstance(message, str) and message:
                messages.append(" ".join(clean_log_lines(message.strip().splitlines())))
    return messages
