package io.quorate.state.tree;

import org.jspecify.annotations.Nullable;

/** The content type that distinguishes an empty folder from an empty value. */
public final class FolderType {
  public static final String CONTENT_TYPE = "inode/directory";

  private FolderType() {}

  public static boolean matches(@Nullable String contentType) {
    return CONTENT_TYPE.equals(contentType);
  }
}
