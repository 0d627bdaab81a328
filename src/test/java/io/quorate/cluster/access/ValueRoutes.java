package io.quorate.cluster.access;

import java.util.List;
import java.util.Set;

/**
 * Classifies every HTTP operation for {@link ConfidentialityTest}. Each line of a table has an
 * operation ID and a request; {@link ConfidentialityRun#expand} defines the {@code $} variables.
 */
final class ValueRoutes {
  private ValueRoutes() {}

  record Route(String operation, String request) {}

  /** Writes after which no client may read more than before, apart from a new value. */
  static final List<Route> WRITES =
      parse(
          """
          put | PUT /znodes$PATH?parents=true $VALUE
          put | PUT /znodes$PATH?parents=true $VALUE
          put | PUT /znodes$PATH?parents=true&acl=$QUERY_ACL $VALUE
          put | PUT /znodes$LIVE?acl=$QUERY_ACL $VALUE
          put | PUT /znodes$LIVE?ttl=1h&acl=$QUERY_ACL $VALUE
          put | PUT /znodes$LIVE/$NAME/x?parents=true $VALUE
          putText | PUT /text?path=$LIVE $VALUE
          putText | PUT /text?path=/secret/x&parents=true $VALUE
          create | POST /znodes$ROOT?name=y&parents=true&acl=$QUERY_ACL $VALUE
          transact | POST /txn {'then':[{'get':'$LIVE'},{'set':'$LIVE','data':'$VALUE'}]}
          transact | POST /txn {'then':[{'upsert':'$LIVE','data':'$VALUE'}]}
          create | POST /znodes$LIVE?sequential=true $VALUE
          transact | POST /txn {'then':[{'create':'$LIVE/$NAME','data':'$VALUE'}]}
          transact | POST /txn {'then':[{'upsert':'$PATH','data':'$VALUE','parents':true}]}
          transact | POST /txn {'then':[{'put':'k','value':'$VALUE'}]}
          copy | POST /copy {'from':'$LIVE','to':'$ROOT/$NAME'}
          copy | POST /copy {'from':'$LIVE','to':'$ROOT/$NAME','move':true}
          copy | POST /copy {'from':'/secret/x','to':'$ROOT/$NAME'}
          copy | POST /copy {'from':'/r/queue','to':'$ROOT/$NAME'}
          restore | POST /restore {'path':'$OLD_PATH','at':'$OLD_ZXID'}
          restore | POST /restore {'path':'$OLD_PATH','at':'$OLD_ZXID','keepAcls':false}
          restore | POST /restore {'path':'$ROOT','at':'$OLD_ZXID'}
          restoreKeys | POST /keys/restore {'prefix':'k','revision':$REVISION}
          setRules | PUT /rules?path=$ROOT {'keepVersions':3}
          applySetup | POST /setup?delete=true {'$ROOT':{}}
          removeRules | DELETE /rules?path=$ROOT
          purgeHistory | DELETE /history?path=$PATH
          addOrTake | POST /queues/r/queue $VALUE
          addOrTake | POST /queues/r/queue $VALUE
          addOrTake | POST /queues$ROOT/queue $VALUE
          addOrTake | POST /queues/r/queue?take=2&lease=1h
          takeItems | POST /queue-items/take?path=/r/queue&take=2&lease=1h
          takeItems | POST /queue-items/take?path=/r/dead&take=2&lease=1h
          lendOrSet | PUT /queues/r/queue {'maxAttempts':1,'dead':'/r/dead'}
          extendLease | PUT /queue-items/lease?$ITEM&lease=0s
          extendLease | PUT /queue-items/lease?$ITEM&lease=0s
          endItem | DELETE /queues?$ITEM
          requeueItems | POST /queue-items/requeue {'from':'/r/dead','to':'/r/queue'}
          requeueItems | POST /queue-items/requeue {'from':'/r/queue','to':'$ROOT'}
          setCounter | PUT /counters/r/counter {'value':$VALUE}
          setCounter | PUT /counters$LIVE/counter {'value':$VALUE}
          add | POST /counters/r/counter {'add':0}
          lock | POST /locks/r/lock {'owner':'$VALUE'}
          unlock | DELETE /locks/r/lock
          joinGroup | POST /groups/r/group {'id':'$VALUE','data':'up'}
          leaveGroup | DELETE /groups/r/group
          registerInstance | PUT /services/web/one?acl=$QUERY_ACL {'port':80,'metadata':{'m':'$VALUE'}}
          reportInstanceFailure | PUT /services/web/two/failure?acl=$QUERY_ACL {'port':80,'output':'$VALUE'}
          updateInstance | PATCH /services/web/one {'enabled':true}
          """);

  /** Writes that may also delete a znode whose ACL hid the values of an earlier one. */
  static final List<Route> DELETIONS =
      parse(
          """
          delete | DELETE /znodes$LIVE?recursive=true
          transact | POST /txn {'then':[{'get':'$LIVE'},{'delete':'$LIVE','recursive':true}]}
          deregisterInstance | DELETE /services/web/one
          """);

  /** Changes of permissions. They may give any access, except everyone's to deleted values. */
  static final List<Route> GRANTS =
      parse(
          """
          setAcl | PUT /acl?path=$LIVE&allow-lockout=true $ACL
          setAcl | PUT /acl?path=$LIVE&allow-lockout=true $ACL
          setAcl | PUT /acl?path=$ROOT&allow-lockout=true&recursive=false $ACL
          setAcl | PUT /acl?path=$ROOT&allow-lockout=true&recursive=true $ACL
          setAcl | PUT /acl?path=$RECIPE&allow-lockout=true&recursive=false $ACL
          setAcl | PUT /acl?path=/r/queue&allow-lockout=true&recursive=false $ACL
          transact | POST /txn?allow-lockout=true {'then':[{'setAcl':'$LIVE','acl':$ACL}]}
          setPolicy | PUT /policies?path=$ROOT&allow-lockout=true {'grants':$GRANTS}
          setPolicy | PUT /policies?path=$RECIPE&allow-lockout=true {'grants':$GRANTS}
          changeGrants | PATCH /policies?path=$ROOT&allow-lockout=true {'add':$GRANTS}
          removePolicy | DELETE /policies?path=$ROOT
          applySetup | POST /setup {'$ROOT':{'grants':{'world:anyone':['all']}}}
          changeSettings | PATCH /cluster/settings {'closed':$CLOSED}
          """);

  /** Reads that return values. Each must return one at some time, or it would prove nothing. */
  static final List<Route> READS =
      parse(
          """
          read | GET /znodes$LIVE
          readMany | POST /get {'paths':['$LIVE','$OLD_PATH']}
          plan | POST /plan?reveal=true {'path':'$LIVE','mode':'restore','oldValues':9,'records':[{'path':'$LIVE','data':'-'}]}
          readText | GET /text?path=$OLD_PATH&at=$OLD_ZXID
          readNode | GET /node?path=$OLD_PATH&at=$OLD_ZXID&reveal=true
          listChildDetails | GET /children/details?path=$ROOT&reveal=true
          readTree | GET /tree?path=/&reveal=true
          readTree | GET /tree?path=$ROOT&at=$OLD_ZXID&reveal=true
          diff | GET /diff?path=$ROOT&from=$OLD_ZXID&reveal=true
          watch | GET /watch?path=/&depth=*&include=data&since=$FIRST_ZXID&duration=20ms
          watch | GET /watch?path=/&depth=*&include=node&initial=snapshot&duration=20ms
          query | POST /query?reveal=true {'sql':'SELECT text FROM znodes UNION SELECT k.value FROM keys k'}
          queryCsv | POST /query/csv?reveal=true {'sql':'SELECT * FROM described_changes'}
          readCounter | GET /counters/r/counter
          readLock | GET /locks/r/lock
          readGroup | GET /groups/r/group
          readInstance | GET /services/web/one
          readService | GET /services/web?all=true
          readServiceHealth | GET /service-health/web
          listServiceTargets | GET /service-targets?all=true
          getKey | GET /keys/entry?key=k
          backup | GET /backup
          export | GET /export?format=zookeeper
          export | GET /export?format=etcd
          """);

  /** Reads that must also omit secrets, whoever sends them. */
  static final List<Route> MASKED_READS =
      parse(
          """
          readTree | GET /tree?path=/
          plan | POST /plan {'path':'$LIVE','mode':'restore','oldValues':9,'records':[{'path':'$LIVE','data':'-'}]}
          query | POST /query {'sql':'SELECT text_before, text_after FROM changes'}
          """);

  /** Reads of names and metadata. They are held to the same rule, in case they gain a value. */
  static final List<Route> METADATA_READS =
      parse(
          """
          listChildren | GET /children?path=$ROOT
          readStat | GET /stat?path=$LIVE
          readAcl | GET /acl?path=$LIVE
          exportSetup | GET /setup?path=$ROOT
          readHistory | GET /history?path=$OLD_PATH
          readQueue | GET /queues/r/queue
          listServices | GET /services
          listServiceHealth | GET /service-health
          listKeys | GET /keys
          keyHistory | GET /keys/history?key=k
          sessions | GET /sessions
          activity | GET /activity
          access | GET /access?path=$LIVE
          """);

  /** Operations that the standby uses, or that set up a run. */
  static final Set<String> SETUP =
      Set.of(
          "openSession",
          "resyncMirror",
          "policies",
          "mirror",
          "mirrorStatus",
          "mirrorKeys",
          "mirrorPolicies",
          "mirrorPurges");

  /** Operations that neither return a stored value nor change its readers. */
  static final Set<String> WITHOUT_VALUES =
      Set.of(
          "exists",
          "matchSecrets",
          "readSession",
          "keepSessionAlive",
          "closeSession",
          "enterBarrier",
          "leaveBarrier",
          "loginEtcdUser",
          "keyStatus",
          "digest",
          "identity",
          "loginProvider",
          "explainPermissions",
          "rules",
          "validateValue",
          "validateValues",
          "cluster",
          "transferLeadership",
          "addMember",
          "removeMember",
          "updateMember",
          "awaitSafeToStop",
          "settings",
          "finalizeUpgrade",
          "endMirror",
          "mirrorPolicyDifferences",
          "promoteMirror",
          "doctor",
          "memberHealth",
          "memberMetrics",
          "clusterOverload",
          "memberSecurity",
          "memberSetup",
          "migration");

  /** Returns all values, and makes the cluster read-only. */
  static final Route LEAVE =
      new Route("leave", "POST /export?format=zookeeper&allow-wider-access=true");

  /** Undoes {@link #LEAVE}. */
  static final Route ABANDON = new Route("abandonMigration", "DELETE /migration");

  /** Writes that would replace the tree with its ACLs, and must fail while it has values. */
  static final List<Route> REPLACEMENTS =
      parse(
          """
          startMigration | POST /migration {'from':'127.0.0.1:$PORT'}
          finishMigration | POST /migration/finish {}
          """);

  private static List<Route> parse(String table) {
    return table
        .lines()
        .map(line -> line.split(" \\| ", 2))
        .map(columns -> new Route(columns[0], columns[1]))
        .toList();
  }
}
