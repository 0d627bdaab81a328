package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.junit.jupiter.api.Test;

class InterimAclsTest {
  @Test
  void writeOnlyAclReplacesReadOnlyAclWithoutAnEmptyOne() {
    ZPath path = ZPath.of("/inbox");
    var readOnly = new Acl(List.of(new Acl.Entry(Acl.READ, "world", "anyone")));
    var writeOnly = new Acl(List.of(new Acl.Entry(Acl.WRITE, "world", "anyone")));
    var write = new Command.SetData(path, Bytes.utf8("secret"), null, Precondition.NONE);
    var interimAcls = new InterimAcls();

    interimAcls.record(path, readOnly, writeOnly);

    assertThat(interimAcls.rewrite(List.of(write)))
        .containsExactly(new Command.SetAcl(path, writeOnly, Precondition.NONE), write);
  }
}
