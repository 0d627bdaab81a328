# The part that all launchers share, in POSIX shell. Edit only tools/lib/launcher.sh: LauncherTest generates the copies in
# deploy/. Names have a prefix, because an assignment would change a variable that the caller exports to a wrapped program.

# AlwaysActAsServerClassMachine selects G1 on small machines too. UseG1GC would conflict with a collector that the user sets.
# An AOT cache works only with the object headers and the native access that record-classes has built it with.
quorate_member_options='-XX:+UseCompactObjectHeaders -XX:+AlwaysActAsServerClassMachine -XX:+UseTransparentHugePages'
quorate_container_options="-XX:MaxRAMPercentage=60 $quorate_member_options"
quorate_command_options='-XX:+UseCompactObjectHeaders -XX:TieredStopAtLevel=1 -XX:+UseSerialGC --enable-native-access=ALL-UNNAMED'
# The JVM runs without a cache that it cannot use. Its messages about that would break a JSON log, or a command's output.
quorate_cache_options='-Xlog:aot*=off,cds*=off'
# A wrapper's heap grows only with its live data. Without UsePerfData, tools that attach to every JVM do not send it SIGQUIT.
quorate_wrapper_options='-Xms8m -Xmn2m -XX:TrimNativeHeapInterval=10000 -XX:-UsePerfData'
# Relocation would give each wrapper a private copy of the AOT cache.
quorate_wrapper_options="$quorate_wrapper_options -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0"

# quorate_scan ARGUMENT…: sets quorate_kind to member, offline (may open a data directory), wrapper (runs a program),
# full (needs a library that the CLI's jar omits, such as Bouncy Castle or the S3 client) or command.
# For the first two, sets quorate_data and quorate_config. A program's arguments are never read, with or without "--".
quorate_scan() {
  quorate_kind=member quorate_data='' quorate_config='' quorate_option=''
  for quorate_word; do
    [ "$quorate_word" != -- ] || break
    case $quorate_option$quorate_word in
      --data-dir | --quorate.data-dir | --config | --port | --listen | --server | --user | --output | -o)
        quorate_option=$quorate_word=
        continue
        ;;
    esac
    quorate_word=$quorate_option$quorate_word quorate_option=''
    case $quorate_kind:$quorate_word in
      *:--data-dir=* | *:--quorate.data-dir=*) quorate_data=${quorate_word#*=} ;;
      *:--config=*) quorate_config=${quorate_word#*=} ;;
      *:--help | *:-h | member:--version) quorate_kind='command' && break ;;
      offline:--from-backup | offline:--from-backup=* | copy:--from-backup | copy:--from-backup=*) quorate_kind=full && break ;;
      offline:* | copy:* | *:--* | *:-o* | *:server) ;;
      *:copy) quorate_kind=copy ;;
      *:restore | *:recover | *:migrate) quorate_kind=offline ;;
      *:init | *:certificates | *:backup) quorate_kind=full && break ;;
      *:run | *:register | *:lock | *:lead | *:pull) quorate_kind=wrapper quorate_wrapper=$quorate_word && break ;;
      *) quorate_kind='command' && break ;;
    esac
  done
  [ "$quorate_kind" != copy ] || quorate_kind='command'
  case $quorate_kind in command | wrapper | full) quorate_data='' quorate_config='' ;; esac
}

# Whether the scanned arguments need all of the server's classes and options.
quorate_needs_server() {
  [ "$quorate_kind" = member ] || [ -n "$quorate_data" ]
}

# Prints the options with which a member's heap follows its live data, unless the user sizes the heap or tunes the collector.
# G1 otherwise doubles the heap until its pauses take about 1 % of the time. Here that adds single regions, and each marking cycle
# grows the heap until it is 60 % full. Marking starts there too: below that, it would never stop.
quorate_heap_options() {
  case "${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-} ${QUORATE_JAVA_OPTIONS:-} " in
    *-Xm[sn]* | *-XX:Initia* | *-XX:M??Heap* | *NewSize=* | *NewRatio=* | *GCTime* | *IHOP* | *-XX:G1Expand*) ;;
    *+UseZGC* | *+UseSerialGC* | *+UseParallelGC* | *+UseShenandoahGC* | *VMOptionsFile=* | *-XX:Flags=* | *[[:space:]]@*) ;;
    *-Xmx??[mM]* | *-Xmx1??[mM]* | *-Xmx[0-9][0-9][0-9][0-9][0-9][!mM]*) ;; # the initial size must not exceed it
    *)
      [ "$quorate_kind" != member ] || echo -Xms64m -XX:InitialHeapSize=128m -XX:GCTimeRatio=4 -XX:InitiatingHeapOccupancyPercent=60 \
        -XX:-G1UseAdaptiveIHOP -XX:+UnlockExperimentalVMOptions -XX:G1ExpandByPercentOfAvailable=0
      ;;
  esac
}

# quorate_compiler_option /: selects C1 only for a member with less than 1 CPU, where C2 would compete with the requests.
# QUORATE_CPUS, such as 2, 0.5 or 500m, overrides the cgroup quotas. Tests pass another root directory.
quorate_compiler_option() {
  [ "$quorate_kind" != member ] || ! quorate_has_few_cpus "$1" || echo -XX:TieredStopAtLevel=1
}

quorate_has_few_cpus() (
  case ${QUORATE_CPUS:-} in
    '') ;;
    *[!0-9.m]* | *m?* | *.*[.m]* | [.m]) echo "quorate: ignoring QUORATE_CPUS=$QUORATE_CPUS; write a number such as 2, 0.5 or 500m" >&2 ;;
    *m) [ "${QUORATE_CPUS%m}" -lt 1000 ]; exit ;;
    *) [ "0${QUORATE_CPUS%.*}" -lt 1 ]; exit ;;
  esac
  exec 2>/dev/null
  while IFS=: read -r key controllers group; do
    case ,$controllers, in ,, | *,cpu,*) group=${group%/}/ ;; *) continue ;; esac
    while [ -n "$group" ]; do # the cgroup and its ancestors, in version 2 or 1
      group=${group%/*} quota=max period=0
      read -r quota period <"$1sys/fs/cgroup$group/cpu.max" ||
        { read -r quota <"$1sys/fs/cgroup/cpu$group/cpu.cfs_quota_us" && read -r period <"$1sys/fs/cgroup/cpu$group/cpu.cfs_period_us"; }
      case $quota in max | -1) ;; *) [ "$quota" -ge "$period" ] || exit 0 ;; esac
    done
  done <"$1proc/self/cgroup"
  exit 1
)

# Sets the JVM's environment. Call it after quorate_scan, and before changing any variable.
quorate_prepare() {
  [ "$quorate_kind" != wrapper ] || quorate_prepare_wrapper
  # Java decodes file names and arguments as ASCII if no locale is set, as under cron, or if any LC_ variable or LANG names one
  # that is not installed, as often over SSH. An error message has a colon, also where "locale" itself is missing.
  case $(locale charmap 2>&1) in
    '' | *:* | ANSI_X3.4-1968 | *ASCII) export LC_ALL=C.UTF-8 ;;
  esac
  # Limit glibc's malloc arenas; otherwise each thread may retain freed memory.
  export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX:-2}"
}

# quorate_shared_options MODE OPTIONS: prints those of a program's JVM options that describe the machine, which the wrapper may
# need too: the JDK's system properties, and resource limits. Quotes are kept for the JVM to interpret.
# MODE "variable" keeps or withholds an option file whole, because the JVM prints these variables, and the file may hold a
# password. It fails if it withholds one. "expand" filters each file's options too, by calling "line".
quorate_shared_options() (
  rest="$2 " word='' status=0
  while [ -n "$rest" ]; do
    plain=${rest%%[[:space:]\"\']*}
    word=$word$plain rest=${rest#"$plain"}
    case $rest in
      \"*\"*) rest=${rest#?} && word=$word\"${rest%%\"*}\" rest=${rest#*\"} && continue ;;
      \'*\'*) rest=${rest#?} && word=$word\'${rest%%\'*}\' rest=${rest#*\'} && continue ;;
    esac
    case $1:$word in line:\#*) break ;; line:*-XX:VMOptionsFile=* | line:@* | line:?@*) word='' ;; esac
    case ${word#[\"\']} in
      # These open the program's ports, or load its classes.
      -Dcom.sun.management* | -Djava.security.manager* | -Djava.system.class.loader* | -Djava.util.* | -Djava*Provider=*) ;;
      -Djava.* | -Djavax.* | -Djdk.* | -Dsun.* | -Dcom.sun.* | -Dcom.redhat.fips* | -Dhttp* | -Dsocks* | -Duser.* | -Dfile.encoding=* | \
        -Xmx* | -Xss* | -XX:MaxRAM=* | -XX:M??RAMPercentage=* | -XX:MaxHeapSize=* | -XX:MaxMetaspaceSize=* | \
        -XX:CompressedClassSpaceSize=* | -XX:ReservedCodeCacheSize=* | -XX:ActiveProcessorCount=* | -XX:?UseContainerSupport | \
        -XX:UseSVE=* | -XX:UseAVX=* | -XX:+IgnoreUnrecognizedVMOptions) printf '%s ' "$word" ;;
      @* | -XX:VMOptionsFile=*)
        file=${word#*[@=]} && file=${file#[\"\']} && file=${file%[\"\']}
        if [ -f "$file" ] && [ "$1" = expand ]; then
          quorate_shared_lines <"$file"
        elif [ -f "$file" ]; then
          while read -r line || [ -n "$line" ]; do
            case ${line%%\#*} in *-javaagent:* | *-agentlib:* | *-agentpath:* | *-Xrun* | *+Use*GC* | *sun.management*) word='' status=1 ;; esac
          done <"$file" && printf '%s' "${word:+$word }"
        fi
        ;;
    esac
    word='' rest=${rest#?}
  done
  exit $status
)

# Prints the shared options of the option file on standard input. A backslash continues a line.
quorate_shared_lines() (
  start=''
  while read -r line || [ -n "$line" ]; do
    case $start$line in
      '' | \#*) ;;
      *\\) start=$start${line%?} ;;
      *) quorate_shared_options line "$start$line" && echo && start='' ;;
    esac
  done
)

# quorate_pass_privately OPTIONS: gives them to the JVM through a free descriptor, so that neither it nor ps prints them.
quorate_pass_privately() {
  for quorate_word in 9 8 7 6 5 4 3; do
    [ ! -L /proc/self/fd/$quorate_word ] || continue
    eval "exec $quorate_word<<END
\$1
END" && export JDK_JAVA_OPTIONS="${JDK_JAVA_OPTIONS:+$JDK_JAVA_OPTIONS }@/proc/self/fd/$quorate_word"
    break
  done
}

# Records what the launcher or the JVM will change. CallerState.java restores it for the program.
quorate_prepare_wrapper() {
  for quorate_word in JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS LC_ALL MALLOC_ARENA_MAX QUORATE_SERVER; do
    eval "export QUORATE_CALLER_$quorate_word=\"\${$quorate_word+=\$$quorate_word}\""
  done
  quorate_all="${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}" quorate_expanded=''
  # pull wraps no program, so all JVM options are its own.
  [ "$quorate_wrapper" = pull ] || for quorate_word in JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS; do
    eval "quorate_option=\${$quorate_word:-}"
    [ -z "$quorate_option" ] || quorate_option=$(quorate_shared_options variable "$quorate_option") ||
      quorate_expanded=$(quorate_shared_options expand "$quorate_all")
    if [ -n "$quorate_option" ]; then export "$quorate_word=${quorate_option% }"; else unset "$quorate_word"; fi
  done
  quorate_command_options="$quorate_command_options $quorate_wrapper_options"
  [ -r /proc/self/status ] || return 0
  quorate_descriptors=''
  for quorate_word in /proc/self/fd/*; do
    # The shell itself has opened the directory and the script.
    [ ! -L "$quorate_word" ] || [ "$quorate_word" -ef "$0" ] || quorate_descriptors=$quorate_descriptors${quorate_word##*/},
  done
  [ -z "$quorate_expanded" ] || quorate_pass_privately "$quorate_expanded"
  # Bash ignores SIGQUIT, except in a subshell.
  quorate_ignored=$( (while read -r key value; do [ "$key" != SigIgn: ] || echo "$value"; done </proc/self/status) && :)
  quorate_command_options="$quorate_command_options -XX:-MaxFDLimit -Dquorate.caller.descriptors=$quorate_descriptors"
  quorate_command_options="$quorate_command_options -Dquorate.caller.ignored-signals=$quorate_ignored"
}
