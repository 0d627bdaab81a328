#!/usr/bin/env bash
# Simulates the machines of docs/operating/secure-cluster.md. Each is a network namespace and a directory, in which
# the Debian package's launcher runs. Needs WORK, DEBIAN (deploy/debian), JAVA_HOME, PROGRAM (the words that start
# Quorate), and for each host a file $WORK/HOST/enter with the command prefix of its namespace.

scp() {
  local target=${*: -1}
  cp "${@:1:$#-1}" "$WORK/${target%:}"
}

ssh() {
  root=$WORK/$1
  (cd "$root" && eval "${2//\/etc\/quorate/$root/etc/quorate}")
}

# Limits the retries of the page's wait loops.
sleep() {
  [ $((++retries)) -le 100 ] || exit 1
  command sleep "$@"
}

sudo() {
  [ "$1" = chown ] || "$@" # all members run as root
}

# Starts a single-member cluster, as the package does. To save time, further machines get a copy of its files.
apt() {
  mkdir -p "$root"/{etc/quorate,var/lib/quorate,usr/lib/quorate/{app,runtime/bin}}
  cp "$DEBIAN"/{application.yaml,quorate.env} "$root/etc/quorate"
  sed -E "s#(=|:-)/(usr|var|etc)/#\1$root/\2/#g" "$DEBIAN/quorate" >"$root/launcher"
  ln -s "$WORK/bin/java" "$root/usr/lib/quorate/runtime/bin"
  if [ -d "$WORK/installed" ]; then
    cp -a "$WORK/installed/." "$root/var/lib/quorate"
  else
    systemctl restart
    systemctl stop
    cp -a "$root/var/lib/quorate" "$WORK/installed"
  fi
  bash "$root/launcher" --check-settings
}

systemctl() {
  local enter
  if [ -f "$root/pid" ]; then
    kill "$(cat "$root/pid")"
    flock "$root/running" rm "$root/pid"
  fi
  [ "$1" = restart ] || return 0
  bash "$root/launcher" --check-settings
  read -ra enter <"$root/enter"
  : >"$root/log"
  flock --no-fork "$root/running" env -i "PATH=$PATH" "${enter[@]}" bash "$root/launcher" >"$root/log" 2>&1 &
  echo $! >"$root/pid"
  until grep -q 'is open on' "$root/log"; do
    kill -0 $! || exit 1
    command sleep 0.2
  done
}

mkdir "$WORK/bin" "$WORK/archive"
cat >"$WORK/bin/quorate" <<END
#!/bin/sh
export JAVA_HOME="$JAVA_HOME" QUORATE_JAVA_OPTIONS='-Xmx256m -XX:TieredStopAtLevel=1 -XX:-UsePerfData'
exec $PROGRAM "\$@"
END
cat >"$WORK/bin/java" <<END
#!/bin/sh
while [ "\$1" != -jar ]; do shift; done
shift 2
exec "$WORK/bin/quorate" "\$@"
END
printf '#!/bin/sh\nexec sleep infinity\n' >"$WORK/server"
chmod +x "$WORK"/bin/* "$WORK/server"
touch "$WORK/quorate_0.13.0_amd64.deb"
PATH=$WORK/bin:$PATH
