package io.quorate.client;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The non-blocking form of {@link Znodes}. See {@link AsyncQuorate} for cancellation and threads.
 * Thread-safe.
 */
public abstract sealed class AsyncZnodes permits AsyncQuorate, AsyncHolding {
  final AsyncRunner runner;

  private final Znodes znodes;

  AsyncZnodes(Znodes znodes) {
    this.znodes = znodes;
    this.runner = new AsyncRunner(znodes.cluster);
  }

  /** See {@link Znodes#get(String)}. */
  public CompletableFuture<Znode> get(String path) {
    return runner.supply(() -> znodes.get(path));
  }

  /** See {@link Znodes#find(String)}. */
  public CompletableFuture<Optional<Znode>> find(String path) {
    return runner.supply(() -> znodes.find(path));
  }

  /** See {@link Znodes#list(String)}. */
  public CompletableFuture<Map<String, Znode>> list(String path) {
    return runner.supply(() -> znodes.list(path));
  }

  /** See {@link Znodes#getAll(Collection)}. */
  public CompletableFuture<Map<String, Znode>> getAll(Collection<String> paths) {
    List<String> pathsCopy = List.copyOf(paths);
    return runner.supply(() -> znodes.getAll(pathsCopy));
  }

  /** See {@link Znodes#exists(String)}. */
  public CompletableFuture<Boolean> exists(String path) {
    return runner.supply(() -> znodes.exists(path));
  }

  /** See {@link Znodes#stat(String)}. */
  public CompletableFuture<Stat> stat(String path) {
    return runner.supply(() -> znodes.stat(path));
  }

  /** See {@link Znodes#children(String)}. */
  public CompletableFuture<List<String>> children(String path) {
    return runner.supply(() -> znodes.children(path));
  }

  /** See {@link Znodes#acl(String)}. */
  public CompletableFuture<List<Acl>> acl(String path) {
    return runner.supply(() -> znodes.acl(path));
  }

  /** See {@link Znodes#setAcl(String, List)}. */
  public CompletableFuture<Void> setAcl(String path, List<Acl> acl) {
    List<Acl> aclCopy = List.copyOf(acl);
    return runner.run(() -> znodes.setAcl(path, aclCopy));
  }

  /** See {@link Znodes#setAcl(String, List, int)}. */
  public CompletableFuture<Void> setAcl(String path, List<Acl> acl, int aversion) {
    List<Acl> aclCopy = List.copyOf(acl);
    return runner.run(() -> znodes.setAcl(path, aclCopy, aversion));
  }

  /** See {@link Znodes#setAcl(String, List, boolean)}. */
  public CompletableFuture<Void> setAcl(String path, List<Acl> acl, boolean recursive) {
    List<Acl> aclCopy = List.copyOf(acl);
    return runner.run(() -> znodes.setAcl(path, aclCopy, recursive));
  }

  /** See {@link Znodes#setAcl(String, List, int, boolean)}. */
  public CompletableFuture<Void> setAcl(
      String path, List<Acl> acl, int aversion, boolean recursive) {
    List<Acl> aclCopy = List.copyOf(acl);
    return runner.run(() -> znodes.setAcl(path, aclCopy, aversion, recursive));
  }

  /** See {@link Znodes#set(String, ZnodeValue)}. */
  public CompletableFuture<Integer> set(String path, ZnodeValue value) {
    return runner.supply(() -> znodes.set(path, value));
  }

  /** See {@link Znodes#set(String, byte[])}. */
  public CompletableFuture<Integer> set(String path, byte[] data) {
    byte[] dataCopy = data.clone();
    return runner.supply(() -> znodes.set(path, dataCopy));
  }

  /** See {@link Znodes#set(String, String)}. */
  public CompletableFuture<Integer> set(String path, String text) {
    return runner.supply(() -> znodes.set(path, text));
  }

  /** See {@link Znodes#set(String, ZnodeValue, int)}. */
  public CompletableFuture<Integer> set(String path, ZnodeValue value, int version) {
    return runner.supply(() -> znodes.set(path, value, version));
  }

  /** See {@link Znodes#set(String, byte[], int)}. */
  public CompletableFuture<Integer> set(String path, byte[] data, int version) {
    byte[] dataCopy = data.clone();
    return runner.supply(() -> znodes.set(path, dataCopy, version));
  }

  /** See {@link Znodes#set(String, String, int)}. */
  public CompletableFuture<Integer> set(String path, String text, int version) {
    return runner.supply(() -> znodes.set(path, text, version));
  }

  /** See {@link Znodes#update(String, Function)}. */
  public CompletableFuture<Znode> update(String path, Function<Znode, ?> function) {
    return runner.supply(() -> znodes.update(path, function));
  }

  /** See {@link Znodes#setEphemeral(String, ZnodeValue)}. */
  public CompletableFuture<Integer> setEphemeral(String path, ZnodeValue value) {
    return runner.supply(() -> znodes.setEphemeral(path, value));
  }

  /** See {@link Znodes#setEphemeral(String, byte[])}. */
  public CompletableFuture<Integer> setEphemeral(String path, byte[] data) {
    byte[] dataCopy = data.clone();
    return runner.supply(() -> znodes.setEphemeral(path, dataCopy));
  }

  /** See {@link Znodes#setEphemeral(String, String)}. */
  public CompletableFuture<Integer> setEphemeral(String path, String text) {
    return runner.supply(() -> znodes.setEphemeral(path, text));
  }

  /** See {@link Znodes#create(String, ZnodeValue)}. */
  public CompletableFuture<Void> create(String path, ZnodeValue value) {
    return runner.run(() -> znodes.create(path, value));
  }

  /** See {@link Znodes#create(String, byte[])}. */
  public CompletableFuture<Void> create(String path, byte[] data) {
    byte[] dataCopy = data.clone();
    return runner.run(() -> znodes.create(path, dataCopy));
  }

  /** See {@link Znodes#create(String, String)}. */
  public CompletableFuture<Void> create(String path, String text) {
    return runner.run(() -> znodes.create(path, text));
  }

  /** See {@link Znodes#create(String, ZnodeValue, CreateMode)}. */
  public CompletableFuture<String> create(String path, ZnodeValue value, CreateMode mode) {
    return runner.supply(() -> znodes.create(path, value, mode));
  }

  /** See {@link Znodes#create(String, byte[], CreateMode)}. */
  public CompletableFuture<String> create(String path, byte[] data, CreateMode mode) {
    byte[] dataCopy = data.clone();
    return runner.supply(() -> znodes.create(path, dataCopy, mode));
  }

  /** See {@link Znodes#create(String, String, CreateMode)}. */
  public CompletableFuture<String> create(String path, String text, CreateMode mode) {
    return runner.supply(() -> znodes.create(path, text, mode));
  }

  /** See {@link Znodes#create(String, ZnodeValue, CreateMode, List)}. */
  public CompletableFuture<String> create(
      String path, ZnodeValue value, CreateMode mode, List<Acl> acl) {
    List<Acl> aclCopy = List.copyOf(acl);
    return runner.supply(() -> znodes.create(path, value, mode, aclCopy));
  }

  /** See {@link Znodes#create(String, byte[], CreateMode, List)}. */
  public CompletableFuture<String> create(
      String path, byte[] data, CreateMode mode, List<Acl> acl) {
    byte[] dataCopy = data.clone();
    List<Acl> aclCopy = List.copyOf(acl);
    return runner.supply(() -> znodes.create(path, dataCopy, mode, aclCopy));
  }

  /** See {@link Znodes#create(String, String, CreateMode, List)}. */
  public CompletableFuture<String> create(
      String path, String text, CreateMode mode, List<Acl> acl) {
    List<Acl> aclCopy = List.copyOf(acl);
    return runner.supply(() -> znodes.create(path, text, mode, aclCopy));
  }

  /** See {@link Znodes#delete(String)}. */
  public CompletableFuture<Void> delete(String path) {
    return runner.run(() -> znodes.delete(path));
  }

  /** See {@link Znodes#delete(String, int)}. */
  public CompletableFuture<Void> delete(String path, int version) {
    return runner.run(() -> znodes.delete(path, version));
  }

  /** See {@link Znodes#deleteTree(String)}. */
  public CompletableFuture<Void> deleteTree(String path) {
    return runner.run(() -> znodes.deleteTree(path));
  }
}
